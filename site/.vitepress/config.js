import { posix } from 'node:path';
import { defineConfig } from 'vitepress';
import { examples } from '../examples.js';
import { base, description, name, read, repository, slugify, version } from '../settings.js';

/** The sidebar has the sections and links of the manual's list of pages. */
const sidebar = read('site/pages/docs/index.md')
  .split(/^## /m)
  .slice(1)
  .map((section) => ({
    text: section.split('\n')[0],
    items: [...section.matchAll(/^- \[(.+?)\]\((.+?)\)/gm)].map(([, text, page]) => ({
      text,
      link: posix.join('/docs', page),
    })),
  }));
sidebar[0].items.unshift({ text: 'Overview', link: '/overview' });
sidebar.splice(1, 0, {
  text: 'Examples',
  items: examples.map(({ title, page }) => ({ text: title, link: `/${page}` })),
});
sidebar.at(-1).items.push({ text: 'Licences', link: '/licences' });

/**
 * The reference repeats a method for each kind of handle, which would bury the guides. Only the page of the searched function
 * comes first, unless its name is also a plain word. VitePress sends this function to the browser as text.
 */
function boostDocument(id, term, { titles }) {
  const symbol = /\/functions\/(\w*[a-z][A-Z]\w*)\.html/.exec(id)?.[1];
  if (symbol?.toLowerCase() === term && titles.length === 0) return 3;
  return /\/reference\/|CHANGELOG/.test(id) ? 0.2 : 1;
}

/** Vue would evaluate the `{{name}}` of a drill's request. VitePress protects only blocks of code from that. */
function keepBracesInCode({ renderer: { rules } }) {
  const render = rules.code_inline;
  rules.code_inline = (tokens, index, ...rest) => {
    tokens[index].attrSet('v-pre', '');
    return render(tokens, index, ...rest);
  };
}

export default defineConfig({
  title: name,
  description,
  base,
  srcDir: 'pages',
  srcExclude: ['public/**'],
  outDir: 'dist',
  metaChunk: true,
  head: [['link', { rel: 'icon', href: `${base}logo.svg` }]],
  // Braces in the pages are hash tags and objects, not attributes.
  markdown: { anchor: { slugify }, attrs: { disable: true }, config: keepBracesInCode },
  themeConfig: {
    logo: '/logo.svg',
    nav: [
      { text: 'Guides', link: '/docs/getting-started' },
      { text: 'Examples', link: '/examples/' },
      { text: 'API', link: '/docs/reference/' },
      // With a target, the browser loads the file instead of asking the site's router for it.
      { text: 'Playground', link: '/playground/index.html', target: '_self' },
      { text: version, link: '/CHANGELOG' },
      ...(repository ? [{ text: 'GitHub', link: repository }] : []),
    ],
    sidebar,
    outline: [2, 3],
    search: { provider: 'local', options: { miniSearch: { searchOptions: { boostDocument } } } },
    footer: {
      message: 'This project is not affiliated with or endorsed by Redis Ltd. or the Valkey project.',
      copyright: `<a href="${base}licences.html">MIT licence and third-party notices</a> · <a href="${base}llms.txt">llms.txt</a>`,
    },
  },
});
