/** Users search docs/troubleshooting.md for the text of a message, so its headings must follow the source. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';

const root = resolve(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const page = read('docs/troubleshooting.md');

/** In a heading, this character stands for a part of the message that varies. */
const GAP = '…';

it('every message that is a heading of the troubleshooting page occurs in the source', () => {
  const files = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => `src/${file}`);
  const sources = [...files, 'scripts/build/setup-entries.js'].map(read);
  const messages = page
    .split(/^## /m)
    .filter((section) => !section.startsWith('Symptoms without a message'))
    .flatMap((section) => [...section.matchAll(/^### (.+)/gm)].map(([, heading = '']) => heading));
  const occurs = (message: string): boolean => {
    const parts = message.split(GAP).map((part) => part.trim().replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
    const inOneLine = new RegExp(parts.filter((part) => part !== '').join('.*'));
    return sources.some((source) => inOneLine.test(source));
  };
  expect(messages.length).toBeGreaterThan(5);
  expect(occurs(`no free port is left ${GAP} for a message that does not exist`)).toBe(false);
  expect(messages.filter((message) => !occurs(message))).toEqual([]);
});

it('every message that suggests setupFilesAfterEnv names the Jest version, since Jest 29 needs setupFiles', () => {
  const lines = ['src/setup/set-up.ts', 'src/kit/start/current-deployment.ts']
    .flatMap((file) => read(file).split('\n'))
    .filter((line) => line.includes('setupFilesAfterEnv'));
  expect(lines.length).toBeGreaterThan(0);
  expect(lines.filter((line) => !/Jest (29|30)/.test(line))).toEqual([]);
});

it('the troubleshooting page has a row for every error code', () => {
  const namesIn = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, name]) => name);
  const codes = namesIn(read('src/base/error.ts'), /^ {2}\| '([A-Z_]+)'/gm);
  expect(codes).toContain('TIMEOUT');
  expect(namesIn(page, /^\| `([A-Z_]+)`/gm).sort()).toEqual(codes.sort());
});
