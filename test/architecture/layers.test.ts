import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { forbiddenImports } from './layers.js';

const root = resolve(import.meta.dirname, '../..');

it('every source file imports only the layers below it', () => {
  const files = ['src', 'fixtures']
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true }).map((file) => `${folder}/${file}`),
    )
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => /\.tsx?$/.test(file));
  expect(files).toContain('src/server/node/node.ts');
  expect(files.flatMap((file) => forbiddenImports(file, readFileSync(join(root, file), 'utf8')))).toEqual([]);
});

it.each([
  ['src/server/cluster/a.ts', `import type { Any } from '../node/any.js';`],
  ['src/server/cluster/bus/a.ts', `export * from '../../node/any.js';`],
  ['src/server/cluster/a.ts', `import '../node/any.js';`],
  ['src/server/cluster/a.ts', `await import('../node/any.js');`],
  ['src/server/time/a.ts', `export * from '../../../fixtures/any.js';`],
  ['fixtures/a.ts', `export * from '../src/server/time/any.js';`],
  ['src/kit/components/a.ts', `export * from '../../index.js';`],
  ['src/hooks/a.ts', `export * from '../kit/components/any.js';`],
  ['src/kit/start/a.ts', `export * from '../../../scripts/any.js';`],
  ['src/kit/components/a.ts', `export * from '../backends/process/any.js';`],
  ['src/kit/topologies/a.ts', `await import('../../interception/virtual-time/any.js');`],
  ['src/kit/start/a.ts', `import type { Any } from '../../interception/routing/any.js';`],
  ['src/kit/control/a.ts', `await import('../../drills/any.js');`],
  ['src/cli/a.ts', `await import('../run/any.js');`],
  ['src/unknown/a.ts', ''],
])('the import rules between layers reject the file %s if it contains: %s', (path, code) => {
  expect(forbiddenImports(path, code)).toHaveLength(1);
});

it('the layer rules do not mistake a folder of commands for the layer of the same name', () => {
  expect(forbiddenImports('src/server/commands/string/a.ts', `export * from '../scripting/any.js';`)).toEqual(
    [],
  );
});
