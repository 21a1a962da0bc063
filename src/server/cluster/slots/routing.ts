/**
 * Decides where a request is served (cluster.c, getNodeByQuery and clusterRedirectBlockedClientIfNeeded).
 * Redis Cluster specification, "Redirection and resharding":
 * https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/#redirection-and-resharding
 */
import { hashSlotOfBytes } from '../../../../fixtures/key-slot.js';
import { inRedis, since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  ask,
  CLUSTER_DOWN,
  CLUSTER_DOWN_READS_ONLY,
  CROSS_SLOT,
  HASH_SLOT_NOT_SERVED,
  moved,
  TRY_AGAIN,
} from '../../resp/errors/index.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { ClusterState } from '../cluster-state.js';
import {
  type AskingClient,
  DEFAULT_ASKING_CLIENT,
  type EndpointConfig,
  portForClient,
  preferredEndpoint,
} from '../describe/endpoint.js';
import type { ClusterNode } from '../membership/cluster-node.js';

export interface RoutingRequest {
  /** Keys or shard channels in argument order. For EXEC, those of all queued commands. */
  readonly keys: readonly ByteString[];
  /** The database of each key; 0 if absent. */
  readonly dbIndexes?: readonly number[];
  /**
   * The request includes MOVE, or COPY to another database. A migration that goes database by database could miss the
   * key.
   */
  readonly crossesDatabases?: boolean;
  /** The command has the write flag, or it is EXEC and a queued command has it. */
  readonly isWrite: boolean;
  /** The request is EXEC. If cluster-allow-reads-when-down applies, it is not refused as a write. */
  readonly isExec?: boolean;
  /** The command is being queued in MULTI. */
  readonly isQueued?: boolean;
  /** The client sent READONLY. */
  readonly readonlyMode: boolean;
  /** The client sent ASKING, or the command implies it (RESTORE-ASKING). */
  readonly asking: boolean;
  readonly isMigrate: boolean;
  /** A script has called the command. */
  readonly isInScript?: boolean;
  /**
   * The command is SSUBSCRIBE, SUNSUBSCRIBE or SPUBLISH; since Redis 7.4 and Valkey 8.0 also an EXEC of one of them.
   */
  readonly isShardedPubsub: boolean;
  /** For an EXEC with sharded Pub/Sub: how many of `keys` come before the first channel. */
  readonly keysBeforeChannel?: number;
}

export type RoutingResult =
  | { readonly kind: 'local' }
  | { readonly kind: 'moved'; readonly slot: number; readonly node: ClusterNode }
  | { readonly kind: 'ask'; readonly slot: number; readonly node: ClusterNode }
  | { readonly kind: 'crossslot' }
  | { readonly kind: 'tryagain' }
  /** The cluster is down. */
  | { readonly kind: 'down' }
  /** The cluster is down and serves reads, but this is a write. */
  | { readonly kind: 'downReadsOnly' }
  /** Nobody owns the slot. */
  | { readonly kind: 'unbound' };

const LOCAL: RoutingResult = { kind: 'local' };

/** In a migrating or importing slot, keys are looked up at EXEC only, not when a command is queued. */
const looksAtKeysInExec = since({ valkey: '9.0.0' });
/** Replicas know the open slots, and answer ASK for a key that has been migrated. */
const replicasRedirectWithAsk = since({ valkey: '8.0.0' });
const hasDatabases = since({ valkey: '9.0.0' });
const checksCrossSlotFirst = since({ redis: '8.4.0', valkey: '9.0.0' });
const checksCrossSlotFirstInScripts = since({ valkey: '9.0.0' });

/** The fast path: true if this node serves every request that involves only this slot. */
export function servesLocally(state: ClusterState, slot: number): boolean {
  const { slots } = state;
  return (
    state.ok &&
    slots.ownerOf(slot) === state.myself &&
    (slots.migratingTo.size === 0 || !slots.migratingTo.has(slot)) &&
    (slots.importingFrom.size === 0 || !slots.importingFrom.has(slot))
  );
}

/** The first key that is not in the slot of `keys[0]`, which makes the request fail with CROSSSLOT. */
export function keyOfOtherSlot(keys: readonly ByteString[]): ByteString | undefined {
  if (keys.length < 2) return undefined;
  const slot = hashSlotOfBytes(keys[0]!);
  return keys.find((key, index) => index > 0 && hashSlotOfBytes(key) !== slot);
}

export function routeRequest(state: ClusterState, request: RoutingRequest): RoutingResult {
  const { keys } = request;
  const firstKey = keys[0];
  if (firstKey === undefined) return LOCAL;

  const { myself } = state;
  const slot = hashSlotOfBytes(firstKey);
  const owner = state.slots.ownerOf(slot);
  if (owner === null) {
    const isCrossSlot =
      (request.isInScript === true ? checksCrossSlotFirstInScripts : checksCrossSlotFirst)(state.version) &&
      keyOfOtherSlot(keys) !== undefined;
    return { kind: isCrossSlot ? 'crossslot' : 'unbound' };
  }
  if (keyOfOtherSlot(keys) !== undefined) return { kind: 'crossslot' };
  const isReadHere =
    request.readonlyMode && isReplicaOf(myself, owner) && replicasRedirectWithAsk(state.version);
  const target = owner === myself || isReadHere ? state.slots.migratingTo.get(slot) : undefined;
  const isSlotAwareReplica = myself.isReplica && replicasRedirectWithAsk(state.version);
  const isImporting =
    target === undefined &&
    (!isSlotAwareReplica || request.readonlyMode) &&
    state.slots.importingFrom.has(slot);

  let hasOtherKeys = false;
  let missingKeys = 0;
  let existingKeys = 0;

  const countsKeys =
    (target !== undefined || isImporting) && !(request.isQueued === true && looksAtKeysInExec(state.version));
  const lookedUp = countsKeys ? countKeysToLookUp(state, request) : 0;
  for (let index = 0; index < keys.length; index++) {
    const key = keys[index]!;
    hasOtherKeys ||= key !== firstKey;
    if (index >= lookedUp) continue;
    if (state.host.keys.keyExists(key, request.dbIndexes?.[index])) existingKeys++;
    else missingKeys++;
  }
  const isOpen = target !== undefined || isImporting;
  if (isOpen && request.crossesDatabases === true && hasDatabases(state.version)) return { kind: 'tryagain' };

  const refusal = refuseWhenDown(state, request);
  if (refusal !== null) return refusal;

  // A master runs MIGRATE locally in a migrating or importing slot, because that is how the keys move.
  if (isOpen && request.isMigrate && !isSlotAwareReplica) return LOCAL;
  if (target !== undefined && missingKeys > 0) {
    if (existingKeys > 0) return { kind: 'tryagain' };
    // SETSLOT MIGRATING accepts the node's own id, but a node never redirects to itself.
    return target === myself ? LOCAL : { kind: 'ask', slot, node: target };
  }
  if (isImporting && request.asking) {
    return hasOtherKeys && missingKeys > 0 ? { kind: 'tryagain' } : LOCAL;
  }
  if (
    owner === myself ||
    ((request.readonlyMode || request.isShardedPubsub) && !request.isWrite && isReplicaOf(myself, owner))
  ) {
    return LOCAL;
  }
  return { kind: 'moved', slot, node: owner };
}

/** How many keys are checked for existence. Channels are not: the source serves them until the slot changes owner. */
function countKeysToLookUp({ version }: ClusterState, request: RoutingRequest): number {
  if (!request.isShardedPubsub) return request.keys.length;
  return inRedis(version) ? (request.keysBeforeChannel ?? 0) : 0;
}

function refuseWhenDown(state: ClusterState, request: RoutingRequest): RoutingResult | null {
  if (state.ok) return null;
  const { config } = state.host;
  if (request.isShardedPubsub) {
    return config['cluster-allow-pubsubshard-when-down'] ? null : { kind: 'down' };
  }
  if (!config['cluster-allow-reads-when-down']) return { kind: 'down' };
  return request.isWrite && request.isExec !== true ? { kind: 'downReadsOnly' } : null;
}

function isReplicaOf(myself: ClusterNode, master: ClusterNode): boolean {
  return myself.isReplica && myself.replicaOf === master;
}

/** The error of a request that is not served here. */
export function redirectError(
  config: EndpointConfig,
  result: Exclude<RoutingResult, { readonly kind: 'local' }>,
  askingClient: AskingClient = DEFAULT_ASKING_CLIENT,
): ErrorReply {
  switch (result.kind) {
    case 'moved':
    case 'ask': {
      const error = result.kind === 'moved' ? moved : ask;
      const { slot, node } = result;
      return error(
        slot,
        preferredEndpoint(config, node, askingClient),
        portForClient(config, node, askingClient),
      );
    }
    case 'crossslot':
      return CROSS_SLOT;
    case 'tryagain':
      return TRY_AGAIN;
    case 'down':
      return CLUSTER_DOWN;
    case 'downReadsOnly':
      return CLUSTER_DOWN_READS_ONLY;
    case 'unbound':
      return HASH_SLOT_NOT_SERVED;
  }
}

/** A client that waits for keys (BLPOP, BZPOPMIN, XREAD BLOCK...). */
export interface BlockedRequest {
  /** Any of the keys that the client waits for. They are all in one slot. */
  readonly key: ByteString;
  /** The command has the write flag. */
  readonly isWrite: boolean;
  readonly readonlyMode: boolean;
}

/** The error that ends a wait for keys which this node cannot serve; null when the client may go on waiting. */
export function redirectForBlockedClient(
  state: ClusterState,
  request: BlockedRequest,
  askingClient: AskingClient = DEFAULT_ASKING_CLIENT,
): ErrorReply | null {
  // The wait ends even with cluster-allow-reads-when-down, because the write that would unblock it is refused.
  if (!state.ok) return CLUSTER_DOWN;
  const { myself, slots } = state;
  const slot = hashSlotOfBytes(request.key);
  const owner = slots.ownerOf(slot);
  if (owner === myself || slots.importingFrom.has(slot)) return null;
  if (owner === null) return HASH_SLOT_NOT_SERVED;
  if (request.readonlyMode && !request.isWrite && isReplicaOf(myself, owner)) return null;
  return redirectError(state.host.config, { kind: 'moved', slot, node: owner }, askingClient);
}
