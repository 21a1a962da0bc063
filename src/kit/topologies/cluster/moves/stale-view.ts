/** Filters the bus messages of a node with a stale view: it learns that the others are alive, and nothing else. */

import type { BusMessage, MessageHeader } from '../../../../server/cluster/bus/message.js';
import type { ClusterState } from '../../../../server/cluster/cluster-state.js';
import type { ClusterNode } from '../../../../server/cluster/membership/cluster-node.js';
import { NodeFlag } from '../../../../server/cluster/membership/node-flags.js';

const ROLES = NodeFlag.MASTER | NodeFlag.REPLICA;

/**
 * Strips from a bus message everything that would change the receiver's view of the cluster. Returns null if
 * the whole message has to be dropped.
 */
export function withoutViewChanges(message: BusMessage, state: ClusterState): BusMessage | null {
  const sender = state.nodes.get(message.sender);
  if (sender === undefined) return null;
  switch (message.type) {
    case 'fail':
    case 'update':
    case 'auth-req':
      return null;
    case 'ping':
    case 'pong':
    case 'meet':
      return { ...message, ...knownHeader(message, sender, state), gossip: [] };
    default:
      return { ...message, ...knownHeader(message, sender, state) };
  }
}

/** Whether the message would change the receiver's view. */
export function changesView(message: BusMessage, state: ClusterState): boolean {
  const sender = state.nodes.get(message.sender);
  if (sender === undefined || message.type === 'fail' || message.type === 'update') return true;
  const known = knownHeader(message, sender, state);
  return (
    message.currentEpoch !== known.currentEpoch ||
    message.configEpoch !== known.configEpoch ||
    message.replicaOf !== known.replicaOf ||
    message.flags !== known.flags ||
    !message.slots.equals(known.slots)
  );
}

type Claims = Pick<MessageHeader, 'currentEpoch' | 'configEpoch' | 'slots' | 'replicaOf' | 'flags'>;

/**
 * The header fields as the receiver already knows them. A replica's header has its master's slots and epoch.
 */
function knownHeader(message: MessageHeader, sender: ClusterNode, state: ClusterState): Claims {
  const claimant = sender.replicaOf ?? sender;
  return {
    currentEpoch: Math.min(message.currentEpoch, state.currentEpoch),
    configEpoch: claimant.configEpoch,
    slots: claimant.slots.snapshot(),
    replicaOf: sender.replicaOf?.id ?? null,
    flags: (message.flags & ~ROLES) | (sender.flags & ROLES),
  };
}
