// Copies the manual and the built playground into site/pages, where VitePress finds both them and its own packages.
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const root = dirname(import.meta.dirname);
const target = join(import.meta.dirname, 'pages');

rmSync(target, { recursive: true, force: true });
cpSync(join(root, 'docs/images'), join(target, 'docs/images'), { recursive: true });
cpSync(join(root, 'dist/playground'), join(target, 'public/playground'), { recursive: true });

const manual = readdirSync(join(root, 'docs'), { recursive: true }).filter((name) => name.endsWith('.md'));
for (const page of ['README.md', 'CHANGELOG.md', ...manual.map((name) => join('docs', name))]) {
  // A folder's front page is README.md in a repository, and index.md on a site.
  const file = join(target, page.replace(/README\.md$/, 'index.md'));
  const text = readFileSync(join(root, page), 'utf8').replace(/(\]\([^):]*)README\.md/g, '$1index.md');
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}
