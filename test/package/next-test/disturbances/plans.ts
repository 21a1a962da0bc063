/** Draws a file of tests around one application from a seed. tests.cjs carries the plan out. */
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { randomChoicesOf } from '../draws.js';

const DISTURBANCES = [
  'nothing',
  'an hour',
  'a graceful failover',
  'a crash and its failover',
  'a dead master',
  'a frozen master',
  'a blackhole',
  'an outage',
  'a long outage',
] as const;
const CLUSTER_DISTURBANCES = [...DISTURBANCES, 'a moved slot'] as const;
/** All nodes are running after these changes. During an outage, a client would retry through the whole skipped hour. */
const CHANGES_OF_OWNER = ['a graceful failover', 'a moved slot'];
/** One key for each of three masters. */
const KEYS = ['count{a}', 'count{b}', 'count{c}'];

export interface Plan {
  readonly way: 'hook' | 'fixture' | 'entry';
  readonly topology: 'server' | 'cluster';
  readonly options: {
    readonly betweenTests?: string;
    readonly virtualTime?: boolean;
    readonly strict?: boolean;
    readonly startTime?: number;
  };
  readonly library: 'ioredis' | 'node-redis';
  /** The client connects at its first command. */
  readonly isLazy: boolean;
  readonly subscribes: boolean;
  readonly reads: 'XREAD' | 'XREADGROUP' | null;
  readonly tests: readonly {
    readonly key: string;
    /**
     * Whether the test uses the client before the disturbance. Otherwise the client may have no connection to the
     * key's master.
     */
    readonly usesClient: boolean;
    readonly disturbance: (typeof CLUSTER_DISTURBANCES)[number];
    /** Whether the test writes after the disturbance. */
    readonly writes: boolean;
    /** Whether the test skips an hour at its end. */
    readonly skipsAnHour?: boolean;
  }[];
}

export const SHARED_FILES = Object.fromEntries(
  ['../app.cjs', 'tests.cjs'].map((path) => [
    basename(path),
    readFileSync(join(import.meta.dirname, path), 'utf8'),
  ]),
);

export function drawPlan(seed: number): Plan {
  const { oneOf, chance, several } = randomChoicesOf(seed);

  const way = oneOf(['hook', 'hook', 'fixture', 'fixture', 'entry']);
  const topology = oneOf(['server', 'cluster', 'cluster']);
  const betweenTests = oneOf(['reset', 'rollback']);
  // A second connection often hides that the first one was overlooked.
  const hasOneClient = chance(0.4);
  // A reset deletes a consumer group.
  const reads = hasOneClient
    ? null
    : oneOf<Plan['reads']>([null, 'XREAD', betweenTests === 'rollback' ? 'XREADGROUP' : 'XREAD']);
  // With startTime, stream ids begin again in each test. The setup entry has one clock for the whole file.
  const hasStartTime = chance(0.1) && reads !== 'XREAD' && way !== 'entry';
  return {
    way,
    topology,
    options: {
      // Only the setup entry has another default.
      ...((betweenTests !== 'reset' || way === 'entry') && { betweenTests }),
      virtualTime: chance(0.6),
      strict: oneOf([false, true, true, true]),
      ...(hasStartTime && { startTime: Date.UTC(2040, 0) }),
    },
    library: oneOf(['ioredis', 'node-redis']),
    isLazy: chance(0.4),
    subscribes: !hasOneClient && chance(0.8),
    reads,
    tests: several(1, 6, () => ({
      key: oneOf(KEYS),
      usesClient: chance(0.5),
      disturbance: oneOf(topology === 'cluster' ? CLUSTER_DISTURBANCES : DISTURBANCES),
      writes: chance(0.75),
    })).map((test) => ({ ...test, skipsAnHour: CHANGES_OF_OWNER.includes(test.disturbance) && chance(0.5) })),
  };
}
