/** docs/applications.md quotes the projects in examples/. The first line of each code block names its file. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';

const root = resolve(import.meta.dirname, '../..');
const unindented = (path: string): string => readFileSync(join(root, path), 'utf8').replace(/^ +/gm, '');
const blocks = [...unindented('docs/applications.md').matchAll(/^```(\w+)\n(.*?)\n(.*?)^```/gms)]
  .filter(([, language]) => language !== 'sh' && language !== 'text')
  .map(([, , comment = '', code = '']) => ({ file: comment.replace('// ', ''), code }));

it.each(blocks)('the guide has the same code as $file', ({ file, code }) => {
  for (const paragraph of code.trim().split('\n\n')) expect(unindented(file)).toContain(paragraph);
});

it('the guide quotes every example project', () => {
  const projects = readdirSync(join(root, 'examples')).filter((name) => !name.includes('.'));
  expect(new Set(blocks.map(({ file }) => file.split('/')[1]))).toEqual(new Set(projects));
});
