/** Config epochs without an election: collisions and bumps (cluster.c, "CLUSTER config epoch handling"; specification, "Configuration epoch conflicts resolution algorithm"). */

import { since, until } from '../../releases/since.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { saveConfigOrDie } from '../nodes-conf/saving.js';

/** A new config epoch is broadcast immediately. */
export const broadcastsNewEpoch = since({ redis: '8.6.0', valkey: '8.1.0' });
const warnsOfCollisions = until({ valkey: '8.0.0' });

/** The greatest epoch this node has heard of. */
function maxEpoch(state: ClusterState): number {
  let max = state.currentEpoch;
  for (const node of state.nodes.list) {
    if (node.configEpoch > max) max = node.configEpoch;
  }
  return max;
}

/**
 * Gives this node the next config epoch without an election, unless its own is the greatest and not 0. If two nodes
 * take the same epoch, resolveEpochCollision() repairs that.
 *
 * @returns false when nothing changed.
 */
export function bumpConfigEpoch(state: ClusterState): boolean {
  const { host, myself } = state;
  if (myself.configEpoch !== 0 && myself.configEpoch === maxEpoch(state)) return false;
  state.currentEpoch++;
  myself.configEpoch = state.currentEpoch;
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.FSYNC_CONFIG);
  if (broadcastsNewEpoch(state.version)) state.doBeforeSleep(BeforeSleepFlag.BROADCAST);
  host.log('notice', `New configEpoch set to ${myself.configEpoch}`);
  host.emit({ kind: 'config-epoch-changed', epoch: myself.configEpoch, reason: 'bump' });
  return true;
}

/** If this node and `sender` are masters with the same config epoch, the one with the smaller id takes a new epoch. */
export function resolveEpochCollision(state: ClusterState, sender: ClusterNode): void {
  const { host, myself } = state;
  if (sender.configEpoch !== myself.configEpoch || !sender.isMaster || !myself.isMaster) return;
  if (sender.id <= myself.id) return;
  state.currentEpoch++;
  myself.configEpoch = state.currentEpoch;
  if (broadcastsNewEpoch(state.version))
    state.doBeforeSleep(
      BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.FSYNC_CONFIG | BeforeSleepFlag.BROADCAST,
    );
  else saveConfigOrDie(state, true);
  const text = `configEpoch collision with node ${nodeNameForLog(state, sender)}. configEpoch set to ${myself.configEpoch}`;
  if (warnsOfCollisions(state.version)) host.log('verbose', `WARNING: ${text}`);
  else host.log('notice', text);
  host.emit({ kind: 'config-epoch-changed', epoch: myself.configEpoch, reason: 'collision' });
}

/** CLUSTER SET-CONFIG-EPOCH: gives a node that knows no other nodes its first config epoch. */
export function setConfigEpoch(state: ClusterState, epoch: number): void {
  const { host, myself } = state;
  myself.configEpoch = epoch;
  host.log('notice', `configEpoch set to ${epoch} via CLUSTER SET-CONFIG-EPOCH`);
  state.currentEpoch = Math.max(state.currentEpoch, epoch);
  // The save needs no fsync. If the epoch is lost, resolveEpochCollision() gives the node another one.
  state.doBeforeSleep(BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.SAVE_CONFIG);
  host.emit({ kind: 'config-epoch-changed', epoch, reason: 'command' });
}
