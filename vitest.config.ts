// How the tests run: files in parallel, in processes. No file may count on another.
import { availableParallelism } from 'node:os';
import { configDefaults, defineConfig } from 'vitest/config';
import { buildTestedSources, testedSources } from './build/tested-sources.js';
import { skippedReporter } from './test/support/skipped-reporter.js';

/** They fake process.nextTick, by which a process talks to the one that started it. */
const FAKING_NEXT_TICK = ['test/clients/fake-timers.test.ts', 'test/testkit/time-in-step.test.ts'];
/** They replace exports of modules, or load modules anew. */
const BY_MODULES = [
  'test/io/{natives,real-time-pump}.test.ts',
  'test/node/long-values.test.ts',
  'test/testkit/port-range.test.ts',
  'test/testkit/simulation/mutants.test.ts',
];
/** They compare with a real redis-server. */
const PARITY = 'test/**/*.parity.test.ts';
/** They open sockets, fake timers, count what a process has open, start runners and servers. */
const WITH_SURROUNDINGS =
  'test/{clients,command-line,demo,hooks,io,network,package,page,scenarios,testkit}/**/*.test.ts';

// Much of the suite waits for real clients: a second file goes on meanwhile, also on two processors.
const processes = Math.max(2, availableParallelism() - 1);

// Not while files are watched or covered: then each module is looked at by itself.
const isBuilt = process.argv.includes('run') && !process.argv.some((word) => word.startsWith('--coverage'));
if (isBuilt) await buildTestedSources();
const plugins = isBuilt ? [testedSources()] : [];

export default defineConfig({
  test: {
    maxWorkers: processes,
    testTimeout: 20_000,
    hookTimeout: 30_000,
    restoreMocks: true,
    tags: [{ name: 'needs' }],
    reporters: ['default', skippedReporter([])],
    server: { deps: { external: [/\/\.build\//] } },
    // Real servers, clients and browsers share CI's two processors with each other; what fails twice is broken.
    retry: process.env['CI'] === 'true' ? 2 : 0,
    coverage: {
      provider: 'v8',
      include: ['src/**/*.ts', 'fixtures/**/*.ts'],
      exclude: ['fixtures/generate.ts'],
      reporter: ['text-summary', 'html'],
    },
    // Not threads of one process: while one of them starts a server, the ports that another closes are still open in the child.
    pool: 'forks',
    projects: [
      {
        extends: true,
        plugins,
        test: {
          name: 'units',
          include: ['test/**/*.test.ts'],
          exclude: [...configDefaults.exclude, PARITY, WITH_SURROUNDINGS, ...BY_MODULES],
          // Loading the nodes takes longer than most of these files.
          isolate: false,
        },
      },
      {
        extends: true,
        plugins,
        test: {
          name: 'own',
          include: [WITH_SURROUNDINGS],
          exclude: [...configDefaults.exclude, PARITY, ...FAKING_NEXT_TICK, ...BY_MODULES],
        },
      },
      { extends: true, test: { name: 'modules', include: BY_MODULES } },
      { extends: true, test: { name: 'threads', pool: 'threads', include: FAKING_NEXT_TICK } },
      {
        extends: true,
        plugins,
        test: {
          name: 'parity',
          include: [PARITY],
          isolate: false,
          // They wait more than they work: a master of a real cluster takes two seconds to serve.
          maxWorkers: 3 * processes,
          sequence: { groupOrder: 1 },
        },
      },
    ],
  },
});
