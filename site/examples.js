// Each project of examples/ becomes one page with all its files.
import { execFileSync } from 'node:child_process';
import { extname } from 'node:path';
import { read, root, slugify } from './settings.js';

const TITLES = { nestjs: 'NestJS' };
// git leaves out what running an example has installed or built.
const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', 'examples'], {
  cwd: root,
  encoding: 'utf8',
})
  .split('\n')
  .filter((path) => /^examples\/[^/]+\/[^.]/.test(path) && !path.endsWith('package-lock.json'));

export const examples = [...new Set(files.map((path) => path.split('/')[1]))].map((name) => {
  const folder = `examples/${name}`;
  const title = TITLES[name] ?? name[0].toUpperCase() + name.slice(1);
  const rank = (file) => (file.startsWith('test/') ? 0 : file.startsWith('src/') ? 2 : 1);
  const sections = files
    .filter((path) => path.startsWith(`${folder}/`))
    .map((path) => path.slice(folder.length + 1))
    .sort((a, b) => rank(a) - rank(b))
    .map((file) => `## ${file}\n\n\`\`\`${extname(file).slice(1)}\n${read(`${folder}/${file}`)}\`\`\`\n`);
  const intro = `These are the files of \`${folder}\` in the repository. [Test your application](../docs/applications.md) explains them.\n`;
  return { title, page: `${folder}.md`, text: [`# ${title} example\n`, intro, ...sections].join('\n') };
});

/** The page and heading that show a folder or file of examples/. Undefined for any other path. */
export function placeOfExample(path) {
  if (path === 'examples') return 'examples/index.md';
  const [, name, ...file] = path.split('/');
  if (files.includes(path)) return `examples/${name}.md#${slugify(file.join('/'))}`;
  return files.some((each) => each.startsWith(`${path}/`)) ? `examples/${name}.md` : undefined;
}
