import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

it("no source file exports a variable: the package's files copy each other's exports", () => {
  const files = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.ts'),
  );
  expect(files.length).toBeGreaterThan(100);
  expect(files.filter((name) => /^export let /m.test(readFileSync(`src/${name}`, 'utf8')))).toEqual([]);
});
