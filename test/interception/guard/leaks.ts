/** A seeded search for connections that reach a real server under the setup entry. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { IN_NAMESPACE } from '../../../scripts/long-runs/comparison/namespace.js';
import { JEST, type RunnerProject, VITEST } from '../../package/runners.js';
import { SEED } from '../../support/seed.js';

/** All hosts are loopback addresses, at which a real server that listens on all addresses can be reached. */
const ADDRESSES = [
  { host: 'localhost', port: 6379 },
  { host: '127.9.9.9', port: 6379 },
  { host: '127.0.0.1', port: 26_379 },
  { host: '127.0.0.1', port: 6380 },
  { host: '127.0.0.2', port: 6381 },
  { host: 'localhost', port: 6382 },
  { host: '127.0.0.3', port: 7000 },
  { path: '/proc/self/cwd/real.sock' },
];
const VARIABLES = {
  CACHE: "redis://app:it's@127.0.0.1:6380",
  redis_host: '127.0.0.2',
  redis_port: '6381\r',
  VALKEY_NODES: 'localhost:6382,localhost:1',
  REDIS_SOCKET: '/proc/self/cwd/real.sock',
};

const folder = join(import.meta.dirname, 'leaks');
const sources = Object.fromEntries(
  readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]),
);

function inNamespace(
  name: string,
  command: string[],
  server: string,
  seed: number,
  success: RegExp,
): RunnerProject {
  const files = {
    ...sources,
    'again-suite.cjs': sources['suite.cjs'] as string,
    'addresses.json': JSON.stringify(ADDRESSES),
    'package.json': JSON.stringify({ redisTestCluster: { addresses: ['*:7000'] } }),
    'setup.mjs': "export * from 'redis-test-cluster/setup'; import './early.cjs';",
    'setup.cjs': "module.exports = require('redis-test-cluster/setup/jest');",
    'vitest.config.mjs': `import { redisTestCluster } from 'redis-test-cluster/config';
      export default {
        plugins: [redisTestCluster({ setupFile: './setup.mjs' })],
        test: { globals: true, include: ['*suite.cjs'], testTimeout: 40_000 },
      };`,
    'jest.config.json': JSON.stringify({
      transform: {},
      testMatch: ['**/*suite.cjs'],
      testTimeout: 40_000,
      setupFilesAfterEnv: ['./setup.cjs', './early.cjs'],
    }),
  };
  const [program, ...isolation] = IN_NAMESPACE;
  return {
    name: `${name} with seed ${seed}`,
    needs: ['ioredis', 'vitest', 'jest', 'mocha'],
    files,
    program,
    command: [...isolation, process.execPath, 'main.cjs', ...command],
    env: {
      ...VARIABLES,
      PATH: `${process.env['PATH']}:/usr/sbin`,
      SERVER: server,
      SEED: String(seed),
      // No Sentinels are started, so connections to the Sentinel port are refused.
      ANSWERING: String(ADDRESSES.length - 1),
    },
    success,
  };
}

/** @param server the path of redis-server. */
export function leakSearches(server: string): RunnerProject[] {
  const commands = {
    vitest: VITEST,
    Jest: [...JEST, '--runInBand'],
    Mocha: ['node_modules/mocha/bin/mocha.js', '--require', './setup.mjs', '--timeout', '40000', 'suite.cjs'],
    'node:test': ['--import', './setup.mjs', 'suite.cjs'],
  };
  return [
    ...Object.entries(commands).map(([name, command], index) =>
      inNamespace(
        `no real server from ${name}`,
        command,
        server,
        4 * SEED + index,
        /exit code 0; 0 of 7 real servers/,
      ),
    ),
    inNamespace(
      'every real server without the entry',
      ['writers.cjs', '1', '0'],
      server,
      SEED,
      /7 of 7 real servers/,
    ),
  ];
}
