// Writes the manual, the examples and the built playground into site/pages, where VitePress finds both them and its own packages.
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { noticeOf } from '../scripts/build/notices.js';
import { publishedPages, replaceLinks } from '../scripts/release/pages.js';
import { examples, placeOfExample } from './examples.js';
import { address, description, name, read, root } from './settings.js';

/** The theme sends their code to the browser. */
const SITE_LIBRARIES = [
  'vitepress',
  'vue',
  '@vueuse/core',
  'minisearch',
  'mark.js',
  'focus-trap',
  'tabbable',
];
const target = join(import.meta.dirname, 'pages');

function write(path, text) {
  mkdirSync(dirname(join(target, path)), { recursive: true });
  writeFileSync(join(target, path), text);
}

/** A folder's front page is README.md in a repository, and index.md on a site. The root has the landing page instead. */
function placeOf(path) {
  return path === 'README.md'
    ? 'overview.md'
    : (placeOfExample(path) ?? path.replace(/README\.md$/, 'index.md'));
}

rmSync(target, { recursive: true, force: true });
for (const folder of ['docs/images', 'public/docs/images'])
  cpSync(join(root, 'docs/images'), join(target, folder), { recursive: true });
cpSync(join(import.meta.dirname, 'logo.svg'), join(target, 'public/logo.svg'));
write(
  'public/playground/index.html',
  read('dist/playground/index.html').replace('</head>', '<link rel="help" href="../">\n</head>'),
);

const pages = publishedPages(root);
for (const { page, text } of examples) pages.set(page, text);
for (const [page, text] of pages) {
  const linked = replaceLinks(page, text, (path) => posix.relative(posix.dirname(page), placeOf(path)));
  write(placeOf(page), linked);
  // llms.txt leads to the Markdown.
  write(`public/${placeOf(page)}`, linked);
}

// The landing page takes its code from README, whose examples are tested.
const readme = pages.get('README.md');
const blockOf = (_, place, language) =>
  readme.match(new RegExp(`^\`\`\`${language}\n.*?^\`\`\``, 'gms'))[place === 'first' ? 0 : 1];
write('index.md', read('site/landing.md').replace(/<!-- (first|second) (\w+) block of README -->/g, blockOf));

write(
  'licences.md',
  [
    `---\nsearch: false\n---\n\n# Licences\n\n~~~\n${read('LICENSE')}~~~\n`,
    read('dist/THIRD-PARTY-NOTICES.md'),
    '# Libraries of this site\n',
    ...SITE_LIBRARIES.map((library) => noticeOf(join(import.meta.dirname, 'node_modules', library))),
  ].join('\n'),
);

const contents = replaceLinks(
  'docs/README.md',
  pages.get('docs/README.md'),
  (path) => address + placeOf(path),
);
write(
  'public/llms.txt',
  `# ${name}

> ${description}

${readme.split('\n\n')[1].replace(description, '').trim()}

## Overview

- [README](${address}overview.md): installation, the first test and the main limits

${contents.slice(contents.indexOf('## '))}
## Examples

${examples.map(({ title, page }) => `- [${title}](${address}${page})\n`).join('')}`,
);
