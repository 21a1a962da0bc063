/** Changes the roles of data nodes with ordinary commands, and the Sentinel's own record of them. */
import type { InstanceAddress } from './address.js';
import { addressText } from './client-view.js';
import type { DataNode, MonitoredPrimary } from './instances.js';
import type { SentinelState } from './state.js';

/** Persists a node's new role and disconnects its clients, so that they ask a Sentinel for the primary again. */
const SAVE_AND_DISCONNECT = [
  ['CONFIG', 'REWRITE'],
  ['CLIENT', 'KILL', 'TYPE', 'normal'],
  ['CLIENT', 'KILL', 'TYPE', 'pubsub'],
];

/** Sends commands in MULTI and EXEC. The replies are ignored, because the next INFO shows the result. */
function sendTransaction(node: DataNode, commands: readonly (readonly string[])[]): boolean {
  return node.send([['MULTI'], ...commands, ['EXEC']]);
}

/** Makes a node a replica of `primary`, or promotes it if that is null. @returns false if there is no connection. */
export function sendReplicaOf(node: DataNode, primary: InstanceAddress | null): boolean {
  return sendTransaction(node, [
    ...(node.isInOwnFailover === true ? [['FAILOVER', 'ABORT']] : []),
    primary === null ? ['SLAVEOF', 'NO', 'ONE'] : ['SLAVEOF', primary.host, String(primary.port)],
    ...SAVE_AND_DISCONNECT,
  ]);
}

/** Starts a coordinated failover: writes pause until the replica has caught up and taken over. */
export function sendCoordinatedFailover(
  primary: MonitoredPrimary,
  to: InstanceAddress,
  timeoutMs: number,
): boolean {
  return sendTransaction(primary, [
    ['CLIENT', 'PAUSE', String(timeoutMs), 'WRITE'],
    ['FAILOVER', 'TO', to.host, String(to.port), 'TIMEOUT', String(timeoutMs)],
  ]);
}

export function finishCoordinatedFailover(node: DataNode): void {
  sendTransaction(node, [...SAVE_AND_DISCONNECT, ['CLIENT', 'UNPAUSE']]);
}

/**
 * Monitors the primary at its new address. The old one is listed as a replica from now on. The data nodes' names are
 * resolved again.
 */
export function switchPrimary(state: SentinelState, primary: MonitoredPrimary, to: InstanceAddress): void {
  state.publish(
    'warning',
    '+switch-master',
    (view) => `${primary.name} ${addressText(view, primary.address)} ${addressText(view, to)}`,
  );
  const address = state.addressOf(to.hostname, to.port);
  // If the new name does not resolve, Redis keeps the old primary, although it has published the event.
  if (address.target === '') return;
  const others = [...primary.replicas.values(), primary]
    .map((node) => node.address)
    .filter((other) => !other.equals(address));
  primary.reset(state.nowMs);
  primary.address = address;
  primary.sdownAtMs = 0;
  primary.odownAtMs = 0;
  for (const other of others) {
    const replica = primary.addReplica(state.addressOf(other.hostname, other.port), state.nowMs);
    if (replica !== null) state.report('notice', '+slave', replica);
  }
  state.save();
}
