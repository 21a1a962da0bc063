/** Draws a file with the default options, whose tests change the topology beside kept cluster clients. */
import { drawsOf } from '../draws.js';
import { type PlainFrame, runnerAndWayOf } from '../frames.js';

const LIBRARIES = ['ioredis', 'iovalkey', 'redis'];
/** The names of the changes in tests.cjs. */
const CHANGES = [
  'nothing',
  'kill',
  'crash',
  'failover',
  'failover and back',
  'reshard',
  'migrate and back',
  'add a master',
  'add and remove a master',
  'promote a new replica',
  'remove a replica',
];

export function drawPlan(seed: number) {
  const { oneOf, chance, several } = drawsOf(seed);
  const { runner, way } = runnerAndWayOf(seed);
  const startsItself = chance(0.3);
  const frame: PlainFrame = {
    seed,
    runner,
    way: startsItself ? 'start' : way,
    topology: 'cluster',
    replicas: 1,
    isShuffled: true,
    // Only the setup entry does not reset the nodes by default.
    options: way === 'entry' && !startsItself ? { betweenTests: 'reset' } : {},
  };
  return {
    frame,
    // A reset's wait for one client could hide that it does not wait for another.
    libraries: chance(0.4) ? LIBRARIES : [oneOf(LIBRARIES)],
    connectsInFirstTest: frame.way === 'fixture' || chance(0.2),
    tests: several(4, 6, () => ({
      change: oneOf(CHANGES),
      shard: oneOf([0, 1, 2]),
      // Clients that send commands after a change learn the new topology.
      usesClients: chance(0.8),
    })),
  };
}

export type Plan = ReturnType<typeof drawPlan>;
