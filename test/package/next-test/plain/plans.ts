/** Draws a file with the default options, whose tests change the topology beside kept cluster clients, and may fail. */
import { randomChoicesOf } from '../draws.js';
import { type PlainFileSetup, runnerAndEntryOf } from '../frames.js';

const LIBRARIES = ['ioredis', 'ioredis-5', 'iovalkey', 'redis', 'redis-4', 'redis-5'];
const FAILOVERS = ['crash', 'failover', 'failover and back', 'promote a new replica'];
/** The names of the changes in tests.cjs. */
const CHANGES = [
  'nothing',
  'kill',
  ...FAILOVERS,
  'reshard',
  'migrate and back',
  'add a master',
  'add and remove a master',
  'remove a replica',
];
/** The names of the failures in tests.cjs. */
const FAILURES = [
  'an error',
  'a cluster',
  'a node',
  'a fault',
  'a migration',
  'counters',
  'a private getter',
];

export function drawPlan(seed: number) {
  const { oneOf, chance, several } = randomChoicesOf(seed);
  const { runner, way } = runnerAndEntryOf(seed);
  const startsItself = chance(0.3);
  const frame: PlainFileSetup = {
    seed,
    runner,
    way: startsItself ? 'start' : way,
    topology: 'cluster',
    replicas: 1,
    isShuffled: true,
    // Only the setup entry does not reset the nodes by default.
    options: way === 'entry' && !startsItself ? { betweenTests: 'reset' } : {},
  };
  const changes = chance(0.4) ? FAILOVERS : CHANGES;
  const shareOfFailures = oneOf([0, 0.4]);
  return {
    frame,
    // A reset's wait for one client could hide that it does not wait for another.
    libraries: chance(0.4) ? LIBRARIES : [oneOf(LIBRARIES)],
    connectsInFirstTest: frame.way === 'fixture' || chance(0.2),
    tests: several(4, 6, () => ({
      change: oneOf(changes),
      shard: oneOf([0, 1, 2]),
      // Clients that send commands after a change learn the new topology.
      usesClients: chance(0.8),
      failure: chance(shareOfFailures) ? oneOf(FAILURES) : null,
    })),
  };
}

export type Plan = ReturnType<typeof drawPlan>;
