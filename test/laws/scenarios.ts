/** Random scenarios: the options of a start, and a sequence of steps. Every declared method of the handles takes part. */
import fc from 'fast-check';
import { methodSchemasOf } from '../../src/api/method.js';
import { METHODS, methodOf } from '../../src/api/methods/index.js';
import { REDIS_VERSIONS } from '../../src/server/releases/releases.js';
import { arbitraryOf } from './arguments.js';
import { COMMANDS_WITH_SECRETS, COMMANDS_WITH_STATE, SENTINEL_COMMANDS } from './commands.js';
import { HASH_TAGS, WRITES } from './data.js';

/** Default 4. Methods that change the topology are drawn more often, and those that move thousands of slots less. */
const WEIGHTS = {
  snapshot: 20,
  restore: 20,
  reset: 8,
  advance: 16,
  failover: 16,
  migrateSlot: 24,
  'move.continue': 12,
  'move.abort': 8,
  addNode: 12,
  'node.kill': 12,
  'node.restart': 8,
  rebalance: 1,
  rollingReplace: 1,
  openControl: 1,
  stop: 0,
};

const PAUSES = [
  ...['importing', 'migrating', { keys: 1 }, 'node-dst', 'node-src'].map((pauseAt) => ({ pauseAt })),
  ...['handoff', 'failover-paused'].map((pauseAt) => ({ pauseAt, how: 'atomic' })),
];

/** The declared methods that the handles of this topology have in process. */
export function methodNames(topology): string[] {
  return Object.keys(METHODS).filter((name) => {
    const method = methodOf(name, topology);
    return (method.only ?? 'process') === 'process' && (method.topology ?? topology) === topology;
  });
}

/** Arguments that fit the schema are mostly refused by these methods. Three calls in four get plausible ones instead. */
const PLAUSIBLE = {
  migrateSlot: ({ key = 'a' }, n) => ({ key, to: { $: 'otherMaster', n, key }, ...PAUSES[n] }),
  failover: ({ after: _, ...params }) => params,
  addNode: ({ replicaOf }, n) => (replicaOf ? { replicaOf: { $: 'master', n } } : {}),
};

function callOf(call: string, topology) {
  return fc
    .tuple(arbitraryOf(methodSchemasOf(methodOf(call, topology)).schema), fc.nat(7), fc.nat(3))
    .map(([params, on, choice]) => ({
      call,
      on,
      params: choice < 3 ? (PLAUSIBLE[call]?.(params, on) ?? params) : params,
    }));
}

const writeOf = (writes: string[]) =>
  fc.record({
    write: fc.constantFrom(...writes),
    tag: fc.constantFrom(...HASH_TAGS),
    db: fc.constantFrom(0, 0, 0, 3),
    hasTtl: fc.boolean(),
  });

const sendOf = (commands: string[][]) => fc.record({ send: fc.constantFrom(...commands), on: fc.nat(7) });

function stepsOf(topology, { methods, commands, writes }) {
  const write = writeOf(writes);
  const calls = methodNames(topology)
    .filter((name) => methods?.includes(name) ?? true)
    .map((name) => ({
      weight: methods ? 1 : (WEIGHTS[name] ?? (methodOf(name, topology).effect === 'none' ? 1 : 4)),
      arbitrary: callOf(name, topology),
    }));
  const step = fc.oneof(
    { weight: 3, arbitrary: write },
    { weight: 5, arbitrary: sendOf(commands) },
    { weight: 1, arbitrary: fc.record({ copyTo: fc.constantFrom(...REDIS_VERSIONS) }) },
    { weight: 20, arbitrary: fc.oneof(...calls) },
    ...(topology === 'sentinel' ? [{ weight: 4, arbitrary: sendOf(SENTINEL_COMMANDS) }] : []),
  );
  // If a test has only written data, reset() takes a faster path, so some scenarios reset early.
  const early = fc.nat(7).map((n) => (n === 7 ? [{ call: 'reset', on: 0, params: {} }] : []));
  return fc
    .tuple(fc.array(write, { maxLength: 5 }), early, fc.array(step, { maxLength: 10 }))
    .map((parts) => parts.flat());
}

export const WITHOUT_SENTINEL = ['cluster', 'cluster', 'cluster', 'standalone'];

/**
 * @param options `methods`, `commands`, `writes`: draw only these. Any other option replaces the values of that field of the setup.
 */
export function scenarios({
  topology = [...WITHOUT_SENTINEL, 'sentinel'],
  methods = undefined,
  commands = [...COMMANDS_WITH_STATE, ...COMMANDS_WITH_SECRETS],
  writes = Object.keys(WRITES),
  ...fixed
} = {}) {
  const values = {
    version: REDIS_VERSIONS,
    clock: ['manual', 'manual', 'manual', 'flowing', 'follow', 'skipping'],
    masters: [3, 3, 2, 1],
    replicas: [0, 1, 1],
    extra: ['none', 'password', 'mapped', 'appendonly'],
    ...fixed,
  };
  const fields = Object.fromEntries(
    Object.entries(values).map(([name, all]) => [name, fc.constantFrom(...all)]),
  );
  return fc.oneof(
    ...topology.map((kind) =>
      fc.record({
        setup: fc.record({ topology: fc.constant(kind), seed: fc.nat(999), ...fields }),
        steps: stepsOf(kind, { methods, commands, writes }),
      }),
    ),
  );
}
