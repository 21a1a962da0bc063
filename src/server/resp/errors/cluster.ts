// Errors of Redis Cluster: redirections, the CLUSTER commands and calls from scripts. cluster.c and script.c.
// https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/#redirection-and-resharding
import type { RedisVersion } from '../../releases/releases.js';
import { perRelease, until } from '../../releases/since.js';
import { asCString, type ByteString } from '../byte-string.js';
import { ErrorReply } from '../reply.js';

const transportOfPorts = perRelease('', [until('7.2'), 'TCP ']);

export const CLUSTER_DISABLED = new ErrorReply('ERR This instance has cluster support disabled');

// Routing
export const CROSS_SLOT = new ErrorReply("CROSSSLOT Keys in request don't hash to the same slot");
export const TRY_AGAIN = new ErrorReply('TRYAGAIN Multiple keys request during rehashing of slot');
export const CLUSTER_DOWN = new ErrorReply('CLUSTERDOWN The cluster is down');
export const CLUSTER_DOWN_READS_ONLY = new ErrorReply(
  'CLUSTERDOWN The cluster is down and only accepts read commands',
);
export const HASH_SLOT_NOT_SERVED = new ErrorReply('CLUSTERDOWN Hash slot not served');

/** `endpoint` is written as it is: empty for an unknown one, without brackets around an IPv6 address. */
export function moved(slot: number, endpoint: ByteString, port: number): ErrorReply {
  return new ErrorReply(`MOVED ${slot} ${endpoint}:${port}`);
}

/** Like `moved`, but redirects only this request. */
export function ask(slot: number, endpoint: ByteString, port: number): ErrorReply {
  return new ErrorReply(`ASK ${slot} ${endpoint}:${port}`);
}

/**
 * For a client that is blocked on keys or in WAIT when its node gets a master. Its connection is then closed.
 * Valkey 9 may redirect the client or leave it blocked instead.
 */
export const FORCED_UNBLOCK = new ErrorReply(
  'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)',
);

// Slots
export const INVALID_SLOT = new ErrorReply('ERR Invalid slot');
export const INVALID_OR_OUT_OF_RANGE_SLOT = new ErrorReply('ERR Invalid or out of range slot');
export const INVALID_SLOT_OR_KEY_COUNT = new ErrorReply('ERR Invalid slot or number of keys');
export const FLUSHSLOTS_WITH_KEYS = new ErrorReply('ERR DB must be empty to perform CLUSTER FLUSHSLOTS.');
export const SETSLOT_ON_REPLICA = new ErrorReply('ERR Please use SETSLOT only with masters.');
export const SETSLOT_INVALID_ACTION = new ErrorReply(
  'ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP',
);
export const SETSLOT_TARGET_IS_MYSELF = new ErrorReply('ERR Target node is myself');
export const SLOT_IMPORT_IN_PROGRESS = new ErrorReply('ERR Slot import in progress.');
export const SLOT_EXPORT_IN_PROGRESS = new ErrorReply('ERR Slot export in progress.');
export const MISSING_TIMEOUT = new ErrorReply('ERR Missing timeout value');
export const TARGET_NOT_A_MASTER = new ErrorReply('ERR Target node is not a master');

export const UNKNOWN_SLOT_METRIC = new ErrorReply('ERR Unrecognized sort metric for ORDERBY.');
export const SLOT_STATS_LIMIT = new ErrorReply(
  'ERR Limit has to lie in between 1 and 16384 (maximum number of slots).',
);
export const DUPLICATE_SLOT_FILTER = new ErrorReply('ERR Multiple filters of the same type are disallowed.');
export const INVALID_CLUSTER_CURSOR = new ErrorReply('ERR Invalid cursor');
export const CURSOR_OF_OTHER_SLOT = new ErrorReply('ERR Cursor slot mismatch with SLOT argument');
export const SLOT_GIVEN_TWICE = new ErrorReply('ERR SLOT option can only be specified once');

/** For CLUSTER SLOT-STATS. The same error of ADDSLOTSRANGE begins in lower case. */
export function slotStatsRangeReversed(start: number, end: number): ErrorReply {
  return new ErrorReply(`ERR Start slot number ${start} is greater than end slot number ${end}`);
}

export function slotIsBusy(slot: number): ErrorReply {
  return new ErrorReply(`ERR Slot ${slot} is already busy`);
}

export function slotIsUnassigned(slot: number): ErrorReply {
  return new ErrorReply(`ERR Slot ${slot} is already unassigned`);
}

export function slotGivenTwice(slot: number): ErrorReply {
  return new ErrorReply(`ERR Slot ${slot} specified multiple times`);
}

export function slotRangeReversed(start: number, end: number): ErrorReply {
  return new ErrorReply(`ERR start slot number ${start} is greater than end slot number ${end}`);
}

export function notTheSlotOwner(slot: number): ErrorReply {
  return new ErrorReply(`ERR I'm not the owner of hash slot ${slot}`);
}

export function alreadyTheSlotOwner(slot: number): ErrorReply {
  return new ErrorReply(`ERR I'm already the owner of hash slot ${slot}`);
}

export function slotHoldsKeys(slot: number): ErrorReply {
  return new ErrorReply(
    `ERR Can't assign hashslot ${slot} to a different node while I still hold keys for this hash slot.`,
  );
}

// Nodes
export const CANNOT_FORGET_MYSELF = new ErrorReply("ERR I tried hard but I can't forget myself...");
export const CANNOT_FORGET_MY_MASTER = new ErrorReply("ERR Can't forget my master!");
export const CANNOT_REPLICATE_MYSELF = new ErrorReply("ERR Can't replicate myself");
export const CANNOT_REPLICATE_REPLICA = new ErrorReply('ERR I can only replicate a master, not a replica.');
export const REPLICATE_NOT_EMPTY = new ErrorReply(
  'ERR To set a master the node must be empty and without assigned slots.',
);
export const NODE_NOT_A_MASTER = new ErrorReply('ERR The specified node is not a master');
export const FAILOVER_ON_MASTER = new ErrorReply('ERR You should send CLUSTER FAILOVER to a replica');
export const FAILOVER_MASTER_UNKNOWN = new ErrorReply("ERR I'm a replica but my master is unknown to me");
export const FAILOVER_MASTER_DOWN = new ErrorReply(
  'ERR Master is down or failed, please use CLUSTER FAILOVER FORCE',
);
export const RESET_WITH_KEYS = new ErrorReply(
  "ERR CLUSTER RESET can't be called with master nodes containing keys",
);
export const CONFIG_EPOCH_NOT_ALONE = new ErrorReply(
  'ERR The user can assign a config epoch only when the node does not know any other node.',
);
export const CONFIG_EPOCH_NOT_ZERO = new ErrorReply('ERR Node config epoch is already non-zero');

/** For an unknown node in SETSLOT MIGRATING or IMPORTING. */
export function nodeNotKnown(id: ByteString): ErrorReply {
  return new ErrorReply(`ERR I don't know about node ${asCString(id)}`);
}

export function unknownNode(id: ByteString): ErrorReply {
  return new ErrorReply(`ERR Unknown node ${asCString(id)}`);
}

export function invalidConfigEpoch(epoch: number | bigint): ErrorReply {
  return new ErrorReply(`ERR Invalid config epoch specified: ${epoch}`);
}

/** `address` and `port` as the client gave them. */
export function invalidNodeAddress(address: ByteString, port: ByteString): ErrorReply {
  return new ErrorReply(`ERR Invalid node address specified: ${asCString(address)}:${asCString(port)}`);
}

export function invalidMeetPort(which: 'base' | 'bus', port: ByteString, version: RedisVersion): ErrorReply {
  const transport = transportOfPorts(version);
  return new ErrorReply(`ERR Invalid ${transport}${which} port specified: ${asCString(port)}`);
}

/** `reason` is what the operating system says. */
export function cannotSaveClusterConfig(reason: ByteString): ErrorReply {
  return new ErrorReply(`ERR error saving the cluster node config: ${asCString(reason)}`);
}
