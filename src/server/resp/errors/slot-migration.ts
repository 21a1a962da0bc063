// Errors of atomic slot migrations: those of Valkey 9 (cluster_migrateslots.c), then those that Redis 8.4 and later answer.
import { asCString, type ByteString } from '../byte-string.js';
import { ErrorReply } from '../reply.js';

export const MIGRATION_ON_REPLICA = new ErrorReply('ERR Slot migration can only be used on primary nodes.');
export const MANUAL_IMPORT_IN_PROGRESS = new ErrorReply('ERR Slots are being manually imported');
export const MANUAL_MIGRATION_IN_PROGRESS = new ErrorReply('ERR Slots are being manually migrated');
export const NO_END_OF_SLOT_RANGE = new ErrorReply('ERR No end slot for final slot range');
export const NO_SLOT_RANGES = new ErrorReply('ERR No slot ranges specified');
export const SLOTS_OF_SEVERAL_SHARDS = new ErrorReply('ERR Requested slots span multiple shards');
export const SLOTS_SERVED_ELSEWHERE = new ErrorReply('ERR Slots are not served by this node.');
export const MIGRATIONS_OVERLAP = new ErrorReply('ERR Slot ranges in migrations overlap');
export const MIGRATION_TO_MYSELF = new ErrorReply('ERR Target node can not be this node.');
export const NO_MIGRATIONS = new ErrorReply('ERR No migrations ongoing');
export const NO_SUCH_MIGRATION = new ErrorReply('ERR No such slot migration job');
export const SOURCE_NOT_KNOWN = new ErrorReply('ERR Target node does not know the source node');
export const SOURCE_IS_TARGET = new ErrorReply('ERR Source node is target node itself');
export const SOURCE_DOES_NOT_OWN_SLOTS = new ErrorReply(
  'ERR Target node does not agree about current slot ownership',
);
export const ALREADY_IMPORTING_SLOT = new ErrorReply(
  'ERR Slot is already being imported on the target by a different migration',
);

type Range = readonly [first: number, last: number];

export function migrationRangeReversed(first: number, last: number): ErrorReply {
  return new ErrorReply(`ERR Start slot number ${first} is greater than end slot number ${last}.`);
}

export function slotRangesOverlap([first, last]: Range, [otherFirst, otherLast]: Range): ErrorReply {
  return new ErrorReply(
    `ERR Slot range ${first}-${last} overlaps with previous range ${otherFirst}-${otherLast}.`,
  );
}

export function slotServedByNobody(slot: number): ErrorReply {
  return new ErrorReply(`ERR Slot ${slot} has no node served.`);
}

export function alreadyMigratingSlot(slot: number): ErrorReply {
  return new ErrorReply(`ERR I am already migrating slot ${slot}.`);
}

export function invalidNodeName(id: ByteString): ErrorReply {
  return new ErrorReply(`ERR Invalid node name: ${asCString(id)}`);
}

export function unknownNodeName(id: ByteString): ErrorReply {
  return new ErrorReply(`ERR Unknown node name: ${asCString(id)}`);
}

/** @param subcommand in lower case. */
export function syncSlotsWithoutMigration(subcommand: ByteString): ErrorReply {
  return new ErrorReply(
    `ERR CLUSTER SYNCSLOTS ${subcommand.toUpperCase()} should only be used by slot migration clients`,
  );
}

// The errors of Redis 8.4 and later
export const MIGRATION_ON_REPLICA_OF_REDIS = new ErrorReply('ERR slot migration not allowed on replica.');
export const UNKNOWN_MIGRATION_ARGUMENT = new ErrorReply('ERR unknown argument');
export const SLOTS_OWNED_ALREADY = new ErrorReply('ERR this node is already the owner of the slot range');
export const SLOTS_OF_SEVERAL_SOURCES = new ErrorReply('ERR slots belong to different source nodes');
export const SLOTS_NOT_STABLE = new ErrorReply(
  'ERR all slot states must be STABLE to start a slot migration task.',
);
export const TARGET_HAS_TASK = new ErrorReply('ERR another ASM task is already in progress');
export const SOURCE_HAS_TASK = new ErrorReply('ERR Another ASM task is already in progress');
export const SYNCSLOTS_FOR_NODES_ONLY = new ErrorReply(
  'ERR CLUSTER SYNCSLOTS subcommands are only allowed for internal clients',
);

export function overlappingImport(first: number, last: number): ErrorReply {
  return new ErrorReply(`ERR overlapping import exists for slot range: ${first}-${last}`);
}

export function slotInAtomicMigration(slot: number): ErrorReply {
  return new ErrorReply(
    `ERR Slot ${slot} is currently in an active atomic slot migration. CLUSTER SETSLOT cannot be used at this time. To perform a legacy slot migration instead, first cancel the ongoing task with CLUSTER MIGRATION CANCEL`,
  );
}
