/**
 * CLUSTER SETSLOT, which drives a key-by-key slot migration. The target is set to IMPORTING first, so that it accepts redirected
 * clients. The source is then set to MIGRATING, and answers ASK for keys that it lacks, so new keys go to the target. MIGRATE
 * (../generic/migrate.ts) moves the existing keys. Finally SETSLOT NODE assigns the slot, and the target raises its config epoch
 * if necessary, so that the other nodes accept it as the owner. https://redis.io/docs/latest/commands/cluster-setslot/
 */

import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import { replicatesSetSlot } from '../../cluster/slots/slot-commands.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import { since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  alreadyTheSlotOwner,
  MISSING_TIMEOUT,
  NO_REPLICAS,
  nodeNotKnown,
  notTheSlotOwner,
  SETSLOT_INVALID_ACTION,
  SETSLOT_ON_REPLICA,
  SETSLOT_TARGET_IS_MYSELF,
  SLOT_EXPORT_IN_PROGRESS,
  SLOT_IMPORT_IN_PROGRESS,
  slotHoldsKeys,
  slotInAtomicMigration,
  TARGET_NOT_A_MASTER,
  unknownNode,
} from '../../resp/errors/index.js';
import { ErrorReply, NO_REPLY, OK, type Reply } from '../../resp/reply.js';
import { parseWaitTimeout } from '../block-timeout.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import { isError, requiringClusterMode, slotOrError } from './subcommand.js';

/** How long Valkey waits for replicas to acknowledge SETSLOT, unless TIMEOUT is given. */
const REPLICATION_TIMEOUT_MS = 2000;
/** The oldest replica version (7.3.0) that accepts a replicated SETSLOT. */
const FIRST_REPLICA_VERSION = 0x70300;
const takesMyself = until({ valkey: '9.1.0' });
const namesImports = since({ valkey: '9.0.0' });

type Apply = () => void;

function setSlot(cluster: ClusterStateMachine, argv: readonly ByteString[], context: CommandContext): Reply {
  const { myself, version } = cluster.state;
  const isFromMaster = context.session.kind === 'master-link' && replicatesSetSlot(version);
  if (myself.isReplica && !isFromMaster) return SETSLOT_ON_REPLICA;
  const migrations = context.node.slotMigrations;
  if (migrations?.isAnyImporting === true && namesImports(version)) return SLOT_IMPORT_IN_PROGRESS;
  if (migrations?.isAnyExporting === true && namesImports(version)) return SLOT_EXPORT_IN_PROGRESS;
  const slot = slotOrError(argv[2]!);
  if (isError(slot)) return slot;
  if (migrations?.family === 'redis' && migrations.isMoving(slot)) return slotInAtomicMigration(slot);
  const apply = changeOf(cluster, slot, argv);
  if (isError(apply)) return apply;
  if (!replicatesSetSlot(version)) {
    apply();
    return OK;
  }
  const timeoutAtMs = timeoutOf(context, argv);
  if (isError(timeoutAtMs)) return timeoutAtMs;
  if (!myself.isMaster) return applied(apply);
  // The node may have lost the slot, or its role, while it waited.
  const checkedAgain = (): Reply => {
    const change = myself.isReplica ? SETSLOT_ON_REPLICA : changeOf(cluster, slot, argv);
    return isError(change) ? change : applied(change);
  };
  return applyAfterReplicas(context, checkedAgain, timeoutAtMs);
}

function applied(apply: Apply): Reply {
  apply();
  return OK;
}

/**
 * Valkey 8 and later replicate SETSLOT before applying it, so that the change survives a crash of this master. It is applied
 * at once if no replica can take it, or the client may not block.
 */
function applyAfterReplicas(context: CommandContext, apply: () => Reply, timeoutAtMs: number): Reply {
  const { session, node } = context;
  const { replication } = node;
  const replicas = replication.replicas.filter(
    ({ state, version }) => state === 'online' && version >= FIRST_REPLICA_VERSION,
  ).length;
  if (replicas === 0 || !context.mayBlock) return apply();
  context.forcePropagation('replicas');
  const waiter = {
    kind: 'memory' as const,
    // Replicas acknowledge whole commands, so, like Valkey, wait only for the next byte of the stream.
    offset: replication.streamOffset + 1,
    replicas,
    local: false,
    onAcknowledged: () => session.unblock(apply()),
    onAofOff: () => undefined,
  };
  replication.acknowledgements.wait(waiter);
  session.block({
    kind: 'wait',
    timeoutAtMs,
    onTimeout: () => NO_REPLICAS,
    release: () => replication.acknowledgements.forget(waiter),
  });
  return NO_REPLY;
}

/** @returns the deadline in Unix ms; 0 if there is none. */
function timeoutOf(context: CommandContext, argv: readonly ByteString[]): number | ErrorReply {
  let timeoutAtMs = context.nowMs + REPLICATION_TIMEOUT_MS;
  const first = keywordAt(argv, 3) === 'stable' ? 4 : 5;
  for (let index = first; index < argv.length; index++) {
    if (keywordAt(argv, index) !== 'timeout') continue;
    const value = argv[index + 1];
    if (value === undefined) return MISSING_TIMEOUT;
    const parsed = parseWaitTimeout(value, context);
    if (parsed instanceof ErrorReply) return parsed;
    timeoutAtMs = parsed;
  }
  return timeoutAtMs;
}

/** Validates the action, and returns a function that applies it. */
function changeOf(
  cluster: ClusterStateMachine,
  slot: number,
  argv: readonly ByteString[],
): Apply | ErrorReply {
  const takesMore = replicatesSetSlot(cluster.state.version);
  const action = keywordAt(argv, 3);
  const id = argv[4];
  if (action === 'stable' && (argv.length === 4 || takesMore)) return () => cluster.setSlotStable(slot);
  if (id !== undefined && (argv.length === 5 || takesMore)) {
    if (action === 'migrating') return migrating(cluster, slot, id);
    if (action === 'importing') return importing(cluster, slot, id);
    if (action === 'node') return toNode(cluster, slot, id);
  }
  return SETSLOT_INVALID_ACTION;
}

function migrating(cluster: ClusterStateMachine, slot: number, id: ByteString): Apply | ErrorReply {
  if (cluster.state.myself.isMaster && !isMine(cluster, slot)) return notTheSlotOwner(slot);
  const target = otherMasterOrError(cluster, id);
  return isError(target) ? target : () => cluster.setSlotMigrating(slot, target);
}

function importing(cluster: ClusterStateMachine, slot: number, id: ByteString): Apply | ErrorReply {
  if (isMine(cluster, slot)) return alreadyTheSlotOwner(slot);
  const source = otherMasterOrError(cluster, id);
  return isError(source) ? source : () => cluster.setSlotImporting(slot, source);
}

function toNode(cluster: ClusterStateMachine, slot: number, id: ByteString): Apply | ErrorReply {
  const { host, myself } = cluster.state;
  const node = masterOrError(cluster, id, unknownNode);
  if (isError(node)) return node;
  if (isMine(cluster, slot) && node !== myself && host.keys.countKeysInSlot(slot) !== 0) {
    return slotHoldsKeys(slot);
  }
  return () => cluster.setSlotNode(slot, node);
}

function isMine(cluster: ClusterStateMachine, slot: number): boolean {
  return cluster.state.slots.ownerOf(slot) === cluster.state.myself;
}

function otherMasterOrError(cluster: ClusterStateMachine, id: ByteString): ClusterNode | ErrorReply {
  const node = masterOrError(cluster, id, nodeNotKnown);
  const { myself, version } = cluster.state;
  return node === myself && !takesMyself(version) ? SETSLOT_TARGET_IS_MYSELF : node;
}

/** Refuses only unknown nodes and replicas, so a node in handshake, which has no role yet, is accepted. */
function masterOrError(
  cluster: ClusterStateMachine,
  id: ByteString,
  notFound: (id: ByteString) => ErrorReply,
): ClusterNode | ErrorReply {
  const node = cluster.state.nodes.get(id);
  if (node === undefined) return notFound(id);
  return node.isReplica ? TARGET_NOT_A_MASTER : node;
}

export const setSlotCommands = [
  {
    name: 'setslot',
    summary: 'Opens or closes a hash slot for migration, or assigns its owner.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: -4,
    flags: ['admin', 'stale', 'no_async_loading'],
    variants: [
      [
        replicatesSetSlot,
        {
          history: [[{ valkey: '8.0.0' }, 'Replicas get it first; TIMEOUT says how long that may take.']],
        },
      ],
    ],
    run: requiringClusterMode(setSlot),
  },
] as const satisfies readonly Command[];
