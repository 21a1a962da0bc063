/** Checks invariant S17: MOVED, ASK and TRYAGAIN agree with the view of the node that sends them. */

import { slotForKey } from '../../../../fixtures/keys.js';
import { since } from '../../../server/releases/since.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { hasKey, type MonitoredCluster, requireClusterState } from '../invariants/invariant.js';
import type { WireErrorReply } from './wire-reply.js';

/** Whether, in a server version, replicas know which slots their masters are migrating and reply ASK. */
export const replicasReplyAsk = since({ valkey: '8.0.0' });

/** The address of a node that lost its nodes.conf, and so was replaced by another one. */
export const NO_ADDRESS = ':0';

/**
 * Checks a MOVED, ASK or TRYAGAIN reply against the node's view.
 * @param askedFor the slot for which the client sent ASKING, if it did.
 * @returns what is wrong with an error reply of a running node; null if nothing is.
 */
export function redirectProblem(
  { cluster, formerIds }: MonitoredCluster,
  node: TestNode,
  error: WireErrorReply,
  keys: readonly string[],
  askedFor: number | null,
): string | null {
  const { slots, myself } = requireClusterState(node);
  if (error.word === 'TRYAGAIN') {
    const slot = slotForKey(keys[0] ?? '');
    const isOpen = slots.migratingTo.has(slot) || slots.importingFrom.has(slot);
    return keys.length > 1 && isOpen ? null : `replied TRYAGAIN for ${keys.join(' ')}`;
  }
  if (!error.isRedirect) return null;
  const { word, slot, address } = error;
  const meant = word === 'ASK' ? slots.migratingTo.get(slot) : slots.ownerOf(slot);
  if (address === NO_ADDRESS) return meant?.port === 0 ? null : `omitted the address of ${meant?.id}`;
  const inSlot = keys.filter((key) => slotForKey(key) === slot);
  if (inSlot.length === 0) return `redirected a client for slot ${slot}, which it had not asked for`;
  const target = cluster.node(address);
  const isMeant = meant != null && (meant.id === target.id || formerIds.get(meant.id) === target);
  if (word === 'MOVED')
    return isMeant && target !== node
      ? null
      : `redirected a client to ${target.name} for a slot of ${meant?.id}`;
  const source = myself.isReplica && replicasReplyAsk(node.version) ? myself.replicaOf : myself;
  if (!isMeant || slots.ownerOf(slot) !== source)
    return `replied ASK to ${target.name}, which is not importing slot ${slot} from it`;
  // ASK after ASKING is wrong only for the same slot. Other commands of the pipeline may use other migrating
  // slots.
  if (askedFor === slot) return `redirected a client for slot ${slot} although it had sent ASKING`;
  return inSlot.some((key) => hasKey(node, key))
    ? `replied ASK for ${keys.join(' ')}, and has some of them`
    : null;
}
