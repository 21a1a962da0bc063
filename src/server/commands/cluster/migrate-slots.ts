/**
 * CLUSTER MIGRATESLOTS, GETSLOTMIGRATIONS, CANCELSLOTMIGRATIONS and SYNCSLOTS: Valkey 9's atomic slot migration, which
 * server/cluster/slot-migration/ implements. https://valkey.io/commands/cluster-migrateslots/
 */

import { NODE_ID_LENGTH } from '../../cluster/constants.js';
import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import {
  formatSlotRanges,
  overlappingRange,
  type SlotRange,
  slotsInRanges,
} from '../../cluster/slot-migration/slot-ranges.js';
import { SlotExport } from '../../cluster/slot-migration/valkey-export.js';
import type { SlotMigrationJob } from '../../cluster/slot-migration/valkey-job.js';
import type { ExportRequest, ValkeyMigrations } from '../../cluster/slot-migration/valkey-migrations.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import type { RedisVersion } from '../../releases/releases.js';
import { isSince } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { type ErrorReply, MapReply, OK, type Reply } from '../../resp/reply.js';
import type { Command, CommandHandler } from '../command.js';
import { shortClientInfoForLog } from '../connection/logged-client.js';
import type { CommandContext } from '../context.js';
import { keywordAt, keywordOf } from '../keywords.js';
import { isError, requiringClusterMode, slotOrError } from './subcommand.js';

type Handler = (
  migrations: ValkeyMigrations,
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  context: CommandContext,
) => Reply;

function ofValkey(handler: Handler): CommandHandler {
  return requiringClusterMode((cluster, argv, context) => {
    const { slotMigrations } = context.node;
    if (slotMigrations?.family !== 'valkey') throw new Error(`${argv[1]} has no migrations to work on`);
    return handler(slotMigrations, cluster, argv, context);
  });
}

/** The error that prevents any migration on this node, or null. */
function refusalToBegin({ state }: ClusterStateMachine): ErrorReply | null {
  if (!state.myself.isMaster) return errors.MIGRATION_ON_REPLICA;
  if (state.slots.importingFrom.size > 0) return errors.MANUAL_IMPORT_IN_PROGRESS;
  if (state.slots.migratingTo.size > 0) return errors.MANUAL_MIGRATION_IN_PROGRESS;
  return null;
}

interface ParsedRanges {
  readonly ranges: readonly SlotRange[];
  readonly owner: ClusterNode;
  /** The argv position after the ranges. */
  readonly next: number;
}

/** Parses slot ranges up to the first non-numeric argument. All slots must have one owner. */
function parseRanges(
  { state }: ClusterStateMachine,
  argv: readonly ByteString[],
  start: number,
): ParsedRanges | ErrorReply {
  const ranges: SlotRange[] = [];
  let owner: ClusterNode | null = null;
  let index = start;
  for (; index < argv.length && parseInteger(argv[index]!) !== null; index += 2) {
    const first = slotOrError(argv[index]!);
    if (isError(first)) return first;
    if (argv[index + 1] === undefined) return errors.NO_END_OF_SLOT_RANGE;
    const last = slotOrError(argv[index + 1]!);
    if (isError(last)) return last;
    if (first > last) return errors.migrationRangeReversed(first, last);
    for (const slot of slotsInRanges([[first, last]])) {
      const each = state.slots.ownerOf(slot);
      if (each === null) return errors.slotServedByNobody(slot);
      owner ??= each;
      if (owner !== each) return errors.SLOTS_OF_SEVERAL_SHARDS;
    }
    const other = overlappingRange([first, last], ranges);
    if (other !== undefined) return errors.slotRangesOverlap([first, last], other);
    ranges.push([first, last]);
  }
  return owner === null ? errors.NO_SLOT_RANGES : { ranges, owner, next: index };
}

function migrateSlots(
  migrations: ValkeyMigrations,
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  { session, node }: CommandContext,
): Reply {
  const refusal = refusalToBegin(cluster);
  if (refusal !== null) return refusal;
  const requests: ExportRequest[] = [];
  let index = 2;
  while (index < argv.length) {
    const parsed = parseRequest(migrations, cluster, argv, index, requests);
    if (isError(parsed)) return parsed;
    requests.push(parsed);
    index = parsed.next;
  }
  migrations.migrate(requests, shortClientInfoForLog(session, node.config));
  return OK;
}

/** Parses `SLOTSRANGE first last [first last ...] NODE id`. */
function parseRequest(
  migrations: ValkeyMigrations,
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  start: number,
  earlier: readonly ExportRequest[],
): (ExportRequest & { readonly next: number }) | ErrorReply {
  const { myself, nodes } = cluster.state;
  if (keywordAt(argv, start) !== 'slotsrange') return errors.SYNTAX_ERROR;
  const parsed = parseRanges(cluster, argv, start + 1);
  if (isError(parsed)) return parsed;
  const { ranges, owner, next } = parsed;
  if (owner !== myself) return errors.SLOTS_SERVED_ELSEWHERE;
  for (const slot of slotsInRanges(ranges)) {
    if (migrations.isExporting(slot)) return errors.alreadyMigratingSlot(slot);
  }
  const isRepeated = earlier.some((other) => ranges.some((range) => overlappingRange(range, other.ranges)));
  if (isRepeated) return errors.MIGRATIONS_OVERLAP;
  const id = argv[next + 1];
  if (keywordAt(argv, next) !== 'node' || id === undefined) return errors.SYNTAX_ERROR;
  if (id.length !== NODE_ID_LENGTH) return errors.invalidNodeName(id);
  const target = nodes.get(id);
  if (target === undefined) return errors.unknownNodeName(id);
  return target === myself ? errors.MIGRATION_TO_MYSELF : { ranges, target, next: next + 2 };
}

function describe(job: SlotMigrationJob, version: RedisVersion): Reply {
  const nodes = job.nodes === null ? [] : ['target_node', job.nodes.target, 'source_node', job.nodes.source];
  return new MapReply([
    ...['name', job.name, 'operation', job.operation, 'slot_ranges', formatSlotRanges(job.ranges), ...nodes],
    ...['create_time', job.createdAtS, 'last_update_time', job.updatedAtS],
    ...['last_ack_time', job.acknowledgedAtS, 'state', job.state, 'message', job.message],
    ...['cow_size', 0],
    ...(isSince(version, { valkey: '9.1.0' })
      ? ['remaining_repl_size', job instanceof SlotExport ? job.pendingBytes : 0]
      : []),
  ]);
}

function syncSlots(
  migrations: ValkeyMigrations,
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  context: CommandContext,
): Reply {
  const what = keywordAt(argv, 2);
  if (what === 'establish') return establish(migrations, cluster, argv, context);
  if (what === 'finish') return finish(migrations, argv, context);
  // The other SYNCSLOTS messages in our master's stream concern its own migrations, so they are ignored, as is CAPA.
  if (context.session.kind === 'master-link' || what === 'capa') return OK;
  const isKnown = /^(snapshot-eof|request-pause|paused|request-failover|failover-granted|ack)$/.test(what);
  return isKnown ? errors.syncSlotsWithoutMigration(what) : errors.SYNTAX_ERROR;
}

function establish(
  migrations: ValkeyMigrations,
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  context: CommandContext,
): Reply {
  const { session } = context;
  const isFollowed = session.kind !== 'normal';
  const refusal = isFollowed ? null : refusalToBegin(cluster);
  if (refusal !== null) return refusal;
  let source: ClusterNode | null = null;
  let name: ByteString | null = null;
  let parsed: ParsedRanges | null = null;
  for (let index = 3; index < argv.length; ) {
    const word = keywordAt(argv, index);
    const value = argv[index + 1];
    if (word === 'slotsrange' && parsed === null) {
      const ranges = parseRanges(cluster, argv, index + 1);
      if (isError(ranges)) return ranges;
      parsed = ranges;
      index = ranges.next;
      continue;
    }
    if (value?.length !== NODE_ID_LENGTH) return errors.SYNTAX_ERROR;
    if (word === 'name' && name === null) {
      name = value;
    } else if (word === 'source' && source === null) {
      source = isFollowed ? null : (cluster.state.nodes.get(value) ?? null);
      if (source === null && !isFollowed) return errors.SOURCE_NOT_KNOWN;
      if (source === cluster.state.myself) return errors.SOURCE_IS_TARGET;
    } else {
      return errors.SYNTAX_ERROR;
    }
    index += 2;
  }
  if (name === null || parsed === null || (source === null && !isFollowed)) return errors.SYNTAX_ERROR;
  for (const slot of slotsInRanges(parsed.ranges)) {
    if (migrations.isImporting(slot)) return errors.ALREADY_IMPORTING_SLOT;
  }
  if (source !== null && source !== parsed.owner) return errors.SOURCE_DOES_NOT_OWN_SLOTS;
  context.forcePropagation();
  migrations.establish(source, name, parsed.ranges, isFollowed ? null : session);
  return OK;
}

/** Handles `SYNCSLOTS FINISH STATE state NAME name [MESSAGE text]`, which a master replicates. */
function finish(migrations: ValkeyMigrations, argv: readonly ByteString[], context: CommandContext): Reply {
  const said = new Map<string, ByteString>();
  for (let index = 3; index < argv.length; index += 2) {
    const word = keywordAt(argv, index);
    const value = argv[index + 1];
    if (value === undefined || said.has(word) || !['state', 'name', 'message'].includes(word))
      return errors.SYNTAX_ERROR;
    said.set(word, value);
  }
  const name = said.get('name');
  const state = keywordOf(said.get('state') ?? '');
  if (name?.length !== NODE_ID_LENGTH || (state !== 'success' && state !== 'failed'))
    return errors.SYNTAX_ERROR;
  if (!migrations.finish(name, state, said.get('message') ?? '')) return errors.NO_SUCH_MIGRATION;
  context.forcePropagation();
  return OK;
}

const since = { valkey: '9.0.0' } as const;
const flags = ['admin', 'stale', 'no_async_loading'] as const;

export const valkeyMigrationCommands = [
  {
    name: 'migrateslots',
    summary: 'Migrates slots of this node to another node atomically.',
    since,
    group: 'cluster',
    complexity:
      'O(N) where N is the total number of the slots between all start slot and end slot arguments.',
    arity: -4,
    flags,
    run: ofValkey(migrateSlots),
  },
  {
    name: 'getslotmigrations',
    summary: 'Lists the running and finished slot migrations of this node.',
    since,
    group: 'cluster',
    complexity: 'O(N), where N is the number of active slot import and export jobs.',
    arity: 2,
    flags,
    run: ofValkey(({ jobs }, { state }) => jobs.map((job) => describe(job, state.version))),
  },
  {
    name: 'cancelslotmigrations',
    summary: 'Ends every slot migration of which this node is the source.',
    since,
    group: 'cluster',
    complexity: 'O(N), where N is the number of slot migration operations being cancelled.',
    arity: 2,
    flags,
    run: ofValkey((migrations) => {
      if (!migrations.isAnyExporting) return errors.NO_MIGRATIONS;
      migrations.cancelExports();
      return OK;
    }),
  },
  {
    name: 'syncslots',
    summary: 'Internal command between the source and the target of a slot migration.',
    since,
    group: 'cluster',
    complexity: 'Depends on subcommand.',
    arity: -3,
    flags,
    isSystemCommand: true,
    run: ofValkey(syncSlots),
  },
] as const satisfies readonly Command[];
