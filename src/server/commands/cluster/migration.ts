/**
 * CLUSTER MIGRATION and SYNCSLOTS: the atomic slot migration of Redis 8.4 and later, which
 * server/cluster/slot-migration/ implements. https://redis.io/docs/latest/commands/cluster-migration/
 */

import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import type { RedisMigrations } from '../../cluster/slot-migration/redis-migrations.js';
import type { MigrationTask } from '../../cluster/slot-migration/redis-task.js';
import {
  formatSlotRanges,
  overlappingRange,
  type SlotRange,
  slotsInRanges,
} from '../../cluster/slot-migration/slot-ranges.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import type { ByteString } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/index.js';
import { type ErrorReply, MapReply, NO_REPLY, OK, type Reply, SimpleString } from '../../resp/reply.js';
import type { Command, CommandHandler } from '../command.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import { isError, requiringClusterMode, slotOrError } from './subcommand.js';

type Handler = (
  migrations: RedisMigrations,
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  context: CommandContext,
) => Reply;

function ofRedis(handler: Handler): CommandHandler {
  return requiringClusterMode((cluster, argv, context) => {
    const { slotMigrations } = context.node;
    if (slotMigrations?.family !== 'redis') throw new Error(`${argv[1]} has no migrations to work on`);
    return handler(slotMigrations, cluster, argv, context);
  });
}

const WRONG_ARITY = errors.wrongArity('cluster|migration');

const migration = ofRedis((migrations, cluster, argv) => {
  const what = keywordAt(argv, 2);
  if (what === 'import') return importSlots(migrations, cluster, argv);
  const selector = keywordAt(argv, 3);
  const isById = selector === 'id' && argv.length === 5;
  const isAll = selector === 'all' && argv.length === 4;
  if (what === 'status') {
    if (argv.length !== 3 && !isById && !isAll) return errors.UNKNOWN_MIGRATION_ARGUMENT;
    return migrations.tasks.filter((task) => !isById || task.what.id === argv[4]).map(describe);
  }
  if (what !== 'cancel' || !(isById || isAll)) return errors.UNKNOWN_MIGRATION_ARGUMENT;
  return migrations.cancel(isById ? argv[4]! : null);
});

function describe(task: MigrationTask): Reply {
  const { id, ranges, source, destination } = task.what;
  return new MapReply([
    ...['id', id, 'slots', formatSlotRanges(ranges), 'source', source, 'dest', destination],
    ...['operation', task.operation, 'state', task.state, 'last_error', task.lastError],
    ...['retries', task.retries, 'create_time', task.createdAtMs, 'start_time', task.startedAtMs],
    ...['end_time', task.endedAtMs, 'write_pause_ms', task.writePauseMs],
  ]);
}

function importSlots(
  migrations: RedisMigrations,
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
): Reply {
  if (argv.length < 5 || argv.length % 2 === 0) return WRONG_ARITY;
  if (cluster.state.myself.isReplica) return errors.MIGRATION_ON_REPLICA_OF_REDIS;
  const ranges = parseRanges(argv.slice(3));
  if (isError(ranges)) return ranges;
  if (hasOpenSlots(cluster)) return errors.SLOTS_NOT_STABLE;
  const source = sourceOf(cluster, ranges);
  if (isError(source)) return source;
  const overlap = ranges.find((range) => overlappingRange(range, migrations.current?.what.ranges ?? []));
  if (overlap !== undefined) return errors.overlappingImport(...overlap);
  if (!migrations.makeWayFor('import')) return errors.TARGET_HAS_TASK;
  return migrations.import(source, ranges);
}

function hasOpenSlots({ state: { slots } }: ClusterStateMachine): boolean {
  return slots.importingFrom.size > 0 || slots.migratingTo.size > 0;
}

/** Parses slot ranges, sorts them and merges adjacent ones. */
function parseRanges(argv: readonly ByteString[]): SlotRange[] | ErrorReply {
  const ranges: SlotRange[] = [];
  const seen = new Set<number>();
  for (let index = 0; index < argv.length; index += 2) {
    const first = slotOrError(argv[index]!);
    if (isError(first)) return first;
    const last = slotOrError(argv[index + 1]!);
    if (isError(last)) return last;
    if (first > last) return errors.slotRangeReversed(first, last);
    for (const slot of slotsInRanges([[first, last]])) {
      if (seen.has(slot)) return errors.slotGivenTwice(slot);
      seen.add(slot);
    }
    ranges.push([first, last]);
  }
  ranges.sort(([one], [other]) => one - other);
  const joined: SlotRange[] = [];
  for (const [first, last] of ranges) {
    const before = joined.at(-1);
    if (before !== undefined && before[1] + 1 === first) joined[joined.length - 1] = [before[0], last];
    else joined.push([first, last]);
  }
  return joined;
}

function sourceOf({ state }: ClusterStateMachine, ranges: readonly SlotRange[]): ClusterNode | ErrorReply {
  let source: ClusterNode | null = null;
  for (const slot of slotsInRanges(ranges)) {
    const owner = state.slots.ownerOf(slot);
    if (owner === null) return errors.slotIsUnassigned(slot);
    if (owner === state.myself) return errors.SLOTS_OWNED_ALREADY;
    source ??= owner;
    if (source !== owner) return errors.SLOTS_OF_SEVERAL_SOURCES;
  }
  return source ?? errors.SLOTS_OWNED_ALREADY;
}

const syncSlots = ofRedis((migrations, cluster, argv, { session }) => {
  const what = keywordAt(argv, 2);
  if (session.kind === 'master-link') return OK;
  if (what === 'conf' && argv.length === 7)
    return migrations.introduce(session, argv[4]!, argv[6]!) ? OK : errors.SYNCSLOTS_FOR_NODES_ONLY;
  if (!migrations.isPeer(session)) return errors.SYNCSLOTS_FOR_NODES_ONLY;
  if (what !== 'sync' || argv.length < 6) return errors.UNKNOWN_MIGRATION_ARGUMENT;
  const ranges = parseRanges(argv.slice(4));
  if (isError(ranges)) return ranges;
  for (const slot of slotsInRanges(ranges)) {
    if (cluster.state.slots.ownerOf(slot) !== cluster.state.myself) return errors.notTheSlotOwner(slot);
  }
  if (hasOpenSlots(cluster)) return errors.SLOTS_NOT_STABLE;
  if (!migrations.makeWayFor('migration')) return errors.SOURCE_HAS_TASK;
  const begin = migrations.export(session, argv[3]!, ranges);
  if (begin === null) return errors.SYNCSLOTS_FOR_NODES_ONLY;
  // The reply must precede the snapshot data.
  session.send(new SimpleString('SLOTSSNAPSHOT'));
  begin();
  return NO_REPLY;
});

const since = { redis: '8.4.0' } as const;
const flags = ['admin', 'stale', 'no_async_loading'] as const;

export const redisMigrationCommands = [
  {
    name: 'migration',
    summary: 'Starts, lists or cancels atomic slot migrations to this node.',
    since,
    group: 'cluster',
    complexity:
      'O(N) where N is the total number of the slots between the start slot and end slot arguments.',
    arity: -4,
    flags,
    run: migration,
  },
  {
    name: 'syncslots',
    summary: 'Internal command between the source and the target of a slot migration.',
    since,
    group: 'cluster',
    complexity: 'O(1)',
    arity: -3,
    flags,
    tips: ['nondeterministic_output'],
    run: syncSlots,
  },
] as const satisfies readonly Command[];
