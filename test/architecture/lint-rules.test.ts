/** The rules of src/README.md are lint rules. For each, a file that breaks it must fail the lint. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SYNCHRONOUS_LAYERS } from './layers.js';

const root = resolve(import.meta.dirname, '../..');
const project = mkdtempSync(join(tmpdir(), 'redis-test-cluster-lint-'));

/** One file of a made-up project, and the rule it breaks (or none). */
interface Sample {
  readonly path: string;
  readonly code: string;
  readonly breaks: string | undefined;
}

const samples: Sample[] = [];
/** Lint categories found per sample file. */
const found = new Map<string, string[]>();

function sample(folder: string, code: string, breaks?: string): Sample {
  const made = { path: `${folder}/sample-${samples.length}.ts`, code: `${code}\n`, breaks };
  samples.push(made);
  return made;
}

const importRule = 'lint/style/noRestrictedImports';
const globalRule = 'lint/style/noRestrictedGlobals';
const nodeRule = 'lint/correctness/noNodejsModules';
const pluginRule = 'plugin';

const typeQuery = sample('src/server/cluster', `export type Any = import('../node/any.js').Any;`, pluginRule);

const impure: readonly (readonly [string, string])[] = [
  ['export const at = Date.now();', globalRule],
  ['export const at = new Date(0);', globalRule],
  ['export const at = performance.now();', globalRule],
  ['setTimeout(() => {}, 1);', globalRule],
  ['setInterval(() => {}, 1);', globalRule],
  ['setImmediate(() => {});', globalRule],
  ['queueMicrotask(() => {});', globalRule],
  ['export const home = process.env;', globalRule],
  ['process.nextTick(() => {});', globalRule],
  ['export const id = crypto.randomUUID();', globalRule],
  ['export const later = globalThis.setTimeout;', globalRule],
  ['export const later = Promise.resolve(1);', globalRule],
  ['export const chance = Math.random();', pluginRule],
  ['export const chance = Math.random;', pluginRule],
  ['export const { random } = Math;', pluginRule],
  ['export async function later(): Promise<void> {}', pluginRule],
  ['export const later = async () => 1;', pluginRule],
  ['export const later = async (value: number) => value;', pluginRule],
  ['export const later = { async run() { return 1; } };', pluginRule],
  ['export class Later { async run() { return 1; } }', pluginRule],
  ['export class Later { protected static async run() { return 1; } }', pluginRule],
  ['export const later = async function () { return 1; };', pluginRule],
  [`export { connect } from 'node:net';`, nodeRule],
  [`export { readFileSync } from 'node:fs';`, nodeRule],
  [`export { randomBytes } from 'node:crypto';`, nodeRule],
  [`export { setTimeout } from 'node:timers';`, nodeRule],
  [`export { connect } from 'net';`, nodeRule],
];
const inPure = impure.map(([code, breaks], index) =>
  sample(`src/server/${SYNCHRONOUS_LAYERS[index % SYNCHRONOUS_LAYERS.length]}`, code, breaks),
);
const everyPure = [
  ...SYNCHRONOUS_LAYERS.map((layer) => `src/server/${layer}`),
  'src/server/commands/strings',
  'fixtures',
].map((folder) => sample(folder, 'export const at = Date.now();', globalRule));
const inIo = impure
  .filter(([code]) => !code.includes(`from 'net'`))
  .map(([code]) => sample('src/server/io', code));

const cycle = [
  {
    path: 'src/server/time/first.ts',
    code: `export { second } from './second.js';\nexport const first = 1;\n`,
  },
  {
    path: 'src/server/time/second.ts',
    code: `export { first } from './first.js';\nexport const second = 2;\n`,
  },
  {
    path: 'src/server/node/whole.ts',
    code: `import type { Part } from './part.js';\nexport type Whole = Part[];\n`,
  },
  {
    path: 'src/server/node/part.ts',
    code: `import type { Whole } from './whole.js';\nexport type Part = Whole | 1;\n`,
  },
];

const sleeps = [
  `await new Promise((resolve) => setTimeout(resolve, 50));`,
  `await new Promise<void>((resolve) => { setTimeout(resolve, 50); });`,
].map((code) => sample('test/server/cluster', `${code}\nexport {};`, pluginRule));
sleeps.push(
  sample('test/server/cluster', `export { setTimeout as sleep } from 'node:timers/promises';`, importRule),
);

const devOnly = [
  sample('src/server/io', `export { Redis } from 'ioredis';`, 'lint/correctness/noUndeclaredDependencies'),
  sample('src/server/io', `export { vi } from 'not-declared';`, 'lint/correctness/noUndeclaredDependencies'),
];

interface Report {
  readonly diagnostics: readonly {
    readonly category: string;
    readonly location: { readonly path: string };
  }[];
}

beforeAll(() => {
  for (const name of ['biome.json', 'test/architecture/rules', 'package.json']) {
    cpSync(join(root, name), join(project, name), { recursive: true });
  }
  for (const { path, code } of [...samples, ...cycle]) {
    mkdirSync(dirname(join(project, path)), { recursive: true });
    writeFileSync(join(project, path), code);
  }
  const biome = join(root, 'node_modules/@biomejs/biome/bin/biome');
  const run = spawnSync(
    process.execPath,
    [biome, 'lint', '--vcs-enabled=false', '--reporter=json', '--max-diagnostics=none'],
    { cwd: project, encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 },
  );
  const report = JSON.parse(run.stdout) as Report;
  for (const { category, location } of report.diagnostics) {
    const path = location.path.replaceAll('\\', '/');
    found.set(path, [...(found.get(path) ?? []), category]);
  }
}, 60_000);

function rulesBrokenBy({ path }: Sample): string[] {
  return found.get(path) ?? [];
}

afterAll(() => {
  rmSync(project, { recursive: true, force: true });
});

describe('the source', () => {
  it('may not use import() inside a type', () => {
    expect(rulesBrokenBy(typeQuery)).toContain(pluginRule);
  });

  it('has no import cycles, including type imports', () => {
    expect(found.get('src/server/time/first.ts')).toContain('lint/suspicious/noImportCycles');
    expect(found.get('src/server/node/part.ts')).toContain('lint/suspicious/noImportCycles');
  });
});

describe('the lint rules that keep IO, real time and randomness out of the core', () => {
  it.each(inPure)('rejects $code in the core', (file) => {
    expect(rulesBrokenBy(file)).toContain(file.breaks);
  });

  it.each(everyPure)('rejects Date.now() in $path', (file) => {
    expect(rulesBrokenBy(file)).toContain(globalRule);
  });

  it.each(inIo)('allows $code in src/server/io', (file) => {
    for (const rule of [globalRule, nodeRule, pluginRule]) expect(rulesBrokenBy(file)).not.toContain(rule);
  });
});

describe('tests', () => {
  it.each(sleeps)('do not sleep: $code', (file) => {
    expect(rulesBrokenBy(file)).toContain(file.breaks);
  });
});

describe('published code', () => {
  it.each(devOnly)('imports declared runtime dependencies only: $code', (file) => {
    expect(rulesBrokenBy(file)).toContain(file.breaks);
  });

  it("adds no global types to the user's project", () => {
    const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'));
    const installed = Object.keys(packages).filter(
      (name) => !packages[name].dev && !packages[name].devOptional,
    );
    expect(installed).toContain('node_modules/redis-parser');
    expect(installed.filter((name) => name.includes('@types/'))).toEqual([]);
  });

  it('has few runtime dependencies, each either CommonJS or bundled', () => {
    const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
      dependencies: Record<string, string>;
    };
    const bundled = ['get-port'];
    for (const name of Object.keys(dependencies).filter((each) => !bundled.includes(each))) {
      const manifest = JSON.parse(readFileSync(join(root, 'node_modules', name, 'package.json'), 'utf8')) as {
        type?: string;
      };
      expect(manifest.type ?? 'commonjs', name).toBe('commonjs');
    }
  });
});
