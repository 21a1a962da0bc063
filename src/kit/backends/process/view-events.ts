/** The changes between two polls of a real server, as the events that a built-in node would report. */
import type { ClusterState } from '../../../server/cluster/cluster-state.js';
import type { ClusterEvent } from '../../../server/cluster/events.js';

export function eventsBetweenPolls(before: ClusterState, after: ClusterState): ClusterEvent[] {
  const events: ClusterEvent[] = [];
  const { myself: was } = before;
  const { myself, currentEpoch: epoch } = after;
  if (before.ok !== after.ok) events.push({ kind: 'state-changed', ok: after.ok });
  for (const node of after.nodes.list) {
    if (node.isMyself) continue;
    const known = before.nodes.get(node.id);
    if (known === undefined) events.push({ kind: 'node-added', node: node.id, handshake: false });
    if (known?.isPossiblyFailing !== true && node.isPossiblyFailing)
      events.push({ kind: 'pfail', node: node.id });
    if (known?.isPossiblyFailing === true && !node.isPossiblyFailing && !node.isFailing)
      events.push({ kind: 'pfail-cleared', node: node.id });
    if (known?.isFailing === true && !node.isFailing) events.push({ kind: 'fail-cleared', node: node.id });
  }
  for (const node of before.nodes.list)
    if (after.nodes.get(node.id) === undefined)
      events.push({ kind: 'node-removed', node: node.id, reason: 'it is not listed any more' });
  if (was.isReplica && myself.isMaster)
    events.push({
      kind: 'promoted',
      epoch,
      slotCount: myself.slots.count,
      formerMaster: was.replicaOf?.id ?? '',
    });
  if (was.isMaster && myself.isReplica)
    events.push({ kind: 'became-replica', of: myself.replicaOf?.id ?? '' });
  return events;
}
