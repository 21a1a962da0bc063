/** The common parts of a generated test file: its runner, and how it gets its nodes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { installedPath, runNode } from './processes.js';

export interface FileSetup {
  readonly seed: number;
  readonly runner: 'vitest' | 'jest' | 'mocha' | 'node:test';
  readonly way: 'hook' | 'fixture' | 'entry';
  readonly topology: 'server' | 'cluster';
  readonly replicas: number;
  /** Only vitest and Jest can shuffle. */
  readonly isShuffled: boolean;
  readonly options: {
    readonly betweenTests: 'reset' | 'rollback';
    readonly strict: boolean;
    readonly virtualTime: boolean | { readonly outsidePeers: string };
    readonly startTime?: number;
  };
}

/** A frame that may leave options at their defaults. With the way `start`, the file starts and resets a cluster itself. */
export interface PlainFileSetup extends Omit<FileSetup, 'way' | 'options'> {
  readonly way: FileSetup['way'] | 'start';
  readonly options: Partial<FileSetup['options']>;
}

const RUNNERS_AND_WAYS = [
  ['vitest', 'fixture'],
  ['vitest', 'hook'],
  ['jest', 'entry'],
  ['mocha', 'hook'],
  ['vitest', 'fixture'],
  ['node:test', 'entry'],
  ['vitest', 'entry'],
  ['vitest', 'fixture'],
  ['jest', 'hook'],
  ['mocha', 'entry'],
  ['vitest', 'fixture'],
  ['node:test', 'hook'],
] as const;

/** Any twelve consecutive seeds cover every runner in every way. */
export function runnerAndEntryOf(seed: number): Pick<FileSetup, 'runner' | 'way'> {
  const [runner, way] = RUNNERS_AND_WAYS[seed % RUNNERS_AND_WAYS.length]!;
  return { runner, way };
}

/** The timeout of tests and hooks, which only ends a hang. */
const TIMEOUT_MS = 120_000;

const IMPORTS = {
  vitest: [
    "import { afterAll, afterEach, beforeAll, beforeEach, describe, it } from 'vitest';",
    "import * as kit from 'redis-test-cluster/vitest';",
  ],
  jest: ["const kit = require('redis-test-cluster/hooks');"],
  mocha: [
    "const kit = require('redis-test-cluster/hooks');",
    'const [beforeAll, afterAll] = [before, after];',
  ],
  'node:test': [
    "const kit = require('redis-test-cluster/hooks');",
    "const hooks = require('node:test');",
    'const { after: afterAll, afterEach, before: beforeAll, beforeEach, describe, it } = hooks;',
  ],
};

export function importOf({ runner }: PlainFileSetup, name: string, path: string): string {
  return runner === 'vitest' ? `import ${name} from '${path}';` : `const ${name} = require('${path}');`;
}

/** The first lines of a file. They define `test`, the hooks under vitest's names, and `nodes` unless a fixture has them. */
export function fileHeaderOf({ runner, way, topology, replicas, seed, options }: PlainFileSetup): string[] {
  const settings = JSON.stringify({ ...options, replicas, seed });
  if (way === 'fixture') return [...IMPORTS[runner], `const test = kit.${topology}Test(${settings});`];
  const main = runner === 'vitest' ? 'kit' : "require('redis-test-cluster')";
  if (way === 'start')
    return [
      ...IMPORTS[runner],
      'const test = it;',
      'let nodes;',
      `beforeAll(async () => void (nodes = await ${runner === 'vitest' ? "(await import('redis-test-cluster'))" : main}.startCluster(${settings})));`,
      'beforeEach(() => nodes.reset({ rewind: true, cancel: true, waitForClients: true }));',
      'afterAll(() => nodes.stop());',
    ];
  const hook = `${topology === 'cluster' ? 'useCluster' : 'useServer'}(${runner === 'node:test' ? 'hooks, ' : ''}${settings})`;
  return [
    ...IMPORTS[runner],
    `const nodes = ${way === 'hook' ? `kit.${hook}` : `${main}.currentDeployment()`};`,
    'const test = it;',
  ];
}

function commandOf({ runner, way, isShuffled, seed }: PlainFileSetup): string[] {
  const entry = (flag: string, path = 'setup') =>
    way === 'entry' ? [`${flag}=redis-test-cluster/${path}`] : [];
  return {
    vitest: [
      installedPath('vitest/vitest.mjs'),
      'run',
      '--configLoader=native',
      ...(isShuffled ? ['--sequence.shuffle.tests', `--sequence.seed=${seed}`] : []),
    ],
    jest: [
      installedPath('jest/bin/jest.js'),
      ...entry('--setupFilesAfterEnv', 'setup/jest'),
      ...(isShuffled ? ['--randomize', `--seed=${seed}`] : []),
      '--transform={}',
      '--cacheDirectory=cache',
      `--testTimeout=${TIMEOUT_MS}`,
    ],
    // Mocha would look for the package beside its own files.
    mocha: [
      installedPath('mocha/bin/mocha.js'),
      ...(way === 'entry' ? ['--require=./setup.mjs'] : []),
      `--timeout=${TIMEOUT_MS}`,
    ],
    'node:test': [...entry('--import'), '--test-reporter=spec'],
  }[runner];
}

/** Whether a runner's output tells of so many failed tests, and of no failure outside of the tests. */
function hasFailures({ runner }: PlainFileSetup, output: string, count: number): boolean {
  const summary = {
    vitest: `Tests +${count} failed`,
    jest: `Tests: +${count} failed`,
    mocha: ` ${count} failing`,
    'node:test': ` fail ${count}\n`,
  }[runner];
  const outside = /Failed Suites|Unhandled Errors|Test suite failed to run|" hook|failed running \w+ hook/;
  return new RegExp(summary).test(output) && !outside.test(output);
}

/**
 * Runs a test file in a project of its own.
 * @param failures how many of its tests fail on purpose.
 * @returns the JSON lines that it has appended to trace.jsonl, and the runner's output as a problem if anything
 *   else has failed.
 */
export async function runFile<Line>(
  frame: PlainFileSetup,
  folder: string,
  source: string,
  modules: Readonly<Record<string, string>>,
  failures = 0,
): Promise<{ trace: Line[]; problems: string[]; output: string }> {
  const { runner, way, topology, replicas, seed, options } = frame;
  const cwd = join(folder, String(seed));
  const name = runner === 'vitest' ? 'file.test.mjs' : 'file.test.cjs';
  const { startTime, virtualTime, ...others } = options;
  const time = typeof virtualTime === 'boolean' ? { virtualTime } : virtualTime;
  const isEntry = way === 'entry';
  const test = {
    testTimeout: TIMEOUT_MS,
    hookTimeout: TIMEOUT_MS,
    setupFiles: isEntry ? ['redis-test-cluster/setup'] : [],
  };
  const files = {
    ...modules,
    [name]: source,
    'package.json': JSON.stringify(
      isEntry ? { redisTestCluster: { ...others, ...time, [topology]: { replicas, seed, startTime } } } : {},
    ),
    'setup.mjs': "export * from 'redis-test-cluster/setup';",
    'vitest.config.mjs': `export default ${JSON.stringify({ test })};`,
    'trace.jsonl': '',
  };
  const { hasPassed, output } = await runNode(cwd, files, [...commandOf(frame), name]);
  const lines = readFileSync(join(cwd, 'trace.jsonl'), 'utf8').split('\n').filter(Boolean);
  const isRight = failures === 0 ? hasPassed : hasFailures(frame, output, failures);
  return {
    output,
    trace: lines.map((line) => JSON.parse(line)),
    problems: isRight ? [] : [`the runner fails: ${output.replaceAll(/\n +at .*/g, '')}`],
  };
}
