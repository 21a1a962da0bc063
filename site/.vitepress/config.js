import { readFileSync } from 'node:fs';
import { defineConfig } from 'vitepress';

const read = (path) => readFileSync(new URL(path, import.meta.url), 'utf8');
const { name, version } = JSON.parse(read('../../package.json'));

/** The sidebar has the sections and links of the manual's list of pages. */
const sidebar = read('../pages/docs/index.md')
  .split(/^## /m)
  .slice(1)
  .map((section) => ({
    text: section.split('\n')[0],
    items: [...section.matchAll(/^- \[(.+?)\]\((.+?)\)/gm)].map(([, text, page]) => ({
      text,
      link: `/docs/${page}`,
    })),
  }));

/** Links to headings are written for GitHub, whose anchors differ from those of VitePress. */
const slugify = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');

export default defineConfig({
  title: name,
  description: 'Redis for your tests, without Docker or an installed server.',
  srcDir: 'pages',
  outDir: 'dist',
  metaChunk: true,
  head: [
    ['link', { rel: 'icon', href: 'data:,' }],
    // The examples explain themselves in trailing comments, which would be scrolled out of sight.
    ['style', {}, '#app .vp-doc pre code { white-space: pre-wrap; }'],
  ],
  // Braces in the pages are hash tags and objects, not attributes.
  markdown: { anchor: { slugify }, attrs: { disable: true } },
  themeConfig: {
    nav: [
      { text: 'Guides', link: '/docs/getting-started' },
      { text: 'API', link: '/docs/reference/' },
      // With a target, the browser loads the file instead of asking the site's router for it.
      { text: 'Playground', link: '/playground/index.html', target: '_self' },
      { text: version, link: '/CHANGELOG' },
    ],
    sidebar,
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        // The reference repeats a method for each kind of handle, which would bury the guides.
        miniSearch: {
          searchOptions: { boostDocument: (id) => (/\/reference\/|CHANGELOG/.test(id) ? 0.2 : 1) },
        },
      },
    },
  },
});
