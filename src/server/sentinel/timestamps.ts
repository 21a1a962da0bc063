/** Rewrites a Sentinel's timestamps, so that it does not notice a change of the date or how long its start took. */
import { isAnswering } from './monitoring.js';
import type { SentinelState } from './state.js';

function shift<Name extends string>(
  owner: Record<Name, number> | null,
  byMs: number,
  ...names: Name[]
): void {
  if (owner === null) return;
  for (const name of names) if (owner[name] !== 0) owner[name] += byMs;
}

export function shiftSentinelTime(state: SentinelState, byMs: number): void {
  const { instances } = state;
  shift(state, byMs, 'tickAtMs', 'tiltAtMs');
  for (const link of new Set(instances.map((instance) => instance.link))) {
    shift(link, byMs, 'helloActivityAtMs', 'unansweredPingAtMs', 'pingAtMs', 'pongAtMs', 'availableAtMs');
    shift(link, byMs, 'reconnectedAtMs');
    for (const connection of [link.commands, link.hellos]) shift(connection, byMs, 'openedAtMs');
  }
  for (const instance of instances) {
    shift(instance, byMs, 'sdownAtMs', 'helloSentAtMs');
    if (instance.kind === 'sentinel') shift(instance, byMs, 'helloAtMs', 'answeredAtMs');
    else shift(instance, byMs, 'infoAtMs', 'reportedRoleAtMs', 'ownFailoverChangedAtMs');
    if (instance.kind === 'slave') shift(instance, byMs, 'masterChangedAtMs', 'reconfigurationSentAtMs');
    if (instance.kind !== 'master') continue;
    shift(instance, byMs, 'odownAtMs', 'rebootAtMs', 'failoverStartMs');
    shift(instance.failover, byMs, 'stateAtMs');
  }
}

/**
 * Resets the timestamps as if the Sentinel had just heard from every healthy instance, and had known it since
 * `startedAtMs`.
 */
export function restartSentinelHeartbeats(state: SentinelState, startedAtMs: number): void {
  const { nowMs } = state;
  state.tickAtMs = nowMs;
  for (const instance of state.instances) {
    if (instance.isSdown || !isAnswering(instance)) continue;
    const { link } = instance;
    link.helloActivityAtMs = link.pingAtMs = link.pongAtMs = link.availableAtMs = nowMs;
    link.reconnectedAtMs = startedAtMs;
    instance.helloSentAtMs = nowMs;
    for (const connection of [link.commands, link.hellos])
      if (connection !== null) connection.openedAtMs = startedAtMs;
    if (instance.kind === 'sentinel') {
      instance.helloAtMs = nowMs;
      instance.answeredAtMs = startedAtMs;
    } else if (instance.runId !== null && instance.reportedRole === instance.kind) {
      instance.infoAtMs = nowMs;
      instance.reportedRoleAtMs = instance.ownFailoverChangedAtMs = startedAtMs;
      if (instance.kind === 'slave') instance.masterChangedAtMs = startedAtMs;
    }
  }
}
