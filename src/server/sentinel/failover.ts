/** Runs a failover on the Sentinel that leads it, one state per tick. */
import { lifecycleLogLevel } from '../releases/lifecycle-log-level.js';
import { formatCtime } from './ctime.js';
import { askOtherSentinels, isElected, postponeNextFailover } from './election.js';
import type { Failover, MonitoredPrimary, MonitoredReplica } from './instances.js';
import { finishCoordinatedFailover, sendCoordinatedFailover, sendReplicaOf } from './reconfiguration.js';
import type { SentinelState } from './state.js';

/** A coordinated failover is aborted if less time than this is left for the handover. */
const MIN_HANDOVER_MS = 1000;

export function startFailover(state: SentinelState, primary: MonitoredPrimary, mode: Failover['mode']): void {
  const epoch = ++state.currentEpoch;
  primary.failover = { mode, epoch, state: 'wait_start', stateAtMs: state.nowMs, promoted: null };
  state.publish('warning', '+new-epoch', String(epoch));
  state.report('warning', '+try-failover', primary);
  postponeNextFailover(state, primary);
  if (mode !== 'forced') askOtherSentinels(state, primary, 'now');
}

/** The earliest time for an automatic failover. */
export function nextFailoverAtMs({ failoverStartMs, failoverTimeoutMs }: MonitoredPrimary): number {
  return failoverStartMs === 0 ? 0 : failoverStartMs + 2 * failoverTimeoutMs;
}

export function electionEndsAtMs({ periods }: SentinelState, primary: MonitoredPrimary): number {
  return primary.failoverStartMs + Math.min(periods['election-timeout'], primary.failoverTimeoutMs) + 1;
}

export function startFailoverIfNeeded(state: SentinelState, primary: MonitoredPrimary): void {
  if (!primary.isOdown || primary.failover !== null) return;
  const allowedAtMs = nextFailoverAtMs(primary);
  if (state.nowMs >= allowedAtMs) {
    startFailover(state, primary, 'automatic');
  } else if (!primary.hasLoggedDelay) {
    primary.hasLoggedDelay = true;
    state.node.log(
      lifecycleLogLevel(state.node.version),
      `Next failover delay: I will not start a failover before ${formatCtime(allowedAtMs)}`,
    );
  }
}

/**
 * Of the reachable replicas with recent INFO and data, the one with the lowest priority above 0, then the highest
 * offset, then the lowest run ID.
 */
export function selectReplica(
  { nowMs, periods }: SentinelState,
  primary: MonitoredPrimary,
): MonitoredReplica | null {
  const maxLinkDownMs = (primary.isSdown ? nowMs - primary.sdownAtMs : 0) + 10 * primary.downAfterMs;
  const maxSilenceMs = 5 * periods['ping-period'];
  const maxInfoAgeMs = primary.isSdown ? maxSilenceMs : 3 * periods['info-period'];
  const candidates = [...primary.replicas.values()].filter(
    ({ isSdown, link, priority, infoAtMs, masterLinkDownMs }) =>
      !isSdown &&
      !link.isDisconnected &&
      priority !== 0 &&
      nowMs - link.availableAtMs <= maxSilenceMs &&
      nowMs - infoAtMs <= maxInfoAgeMs &&
      masterLinkDownMs <= maxLinkDownMs,
  );
  candidates.sort(
    (one, other) =>
      one.priority - other.priority ||
      other.offset - one.offset ||
      ((one.runId ?? '~') < (other.runId ?? '~') ? -1 : 1),
  );
  return candidates[0] ?? null;
}

export function continueFailover(state: SentinelState, primary: MonitoredPrimary): void {
  const { failover } = primary;
  if (failover === null) return;
  const { promoted } = failover;
  const leftMs = failover.stateAtMs + primary.failoverTimeoutMs - state.nowMs;
  if (failover.state === 'wait_start') awaitElection(state, primary, failover);
  else if (promoted === null) chooseReplica(state, primary, failover);
  else if (failover.state === 'send_slaveof_noone') promote(state, promoted, failover, leftMs);
  else if (failover.state === 'reconf_slaves') {
    reconfigureReplicas(state, primary, promoted);
    if (!promoted.isSdown) detectEnd(state, promoted, failover, leftMs < 0);
  } else if (failover.state === 'wait_promotion' && leftMs < 0) abort(state, primary, 'slave-timeout');
}

function enter({ nowMs }: SentinelState, failover: Failover, next: Failover['state']): void {
  failover.state = next;
  failover.stateAtMs = nowMs;
}

function abort(state: SentinelState, primary: MonitoredPrimary, reason: string): void {
  state.report('warning', `-failover-abort-${reason}`, primary);
  primary.failover = null;
}

function awaitElection(state: SentinelState, primary: MonitoredPrimary, failover: Failover): void {
  if (!isElected(state, primary, failover.epoch) && failover.mode !== 'forced') {
    if (state.nowMs >= electionEndsAtMs(state, primary)) abort(state, primary, 'not-elected');
    return;
  }
  state.report('warning', '+elected-leader', primary);
  if (state.crashesAfterElection) {
    state.simulateCrash();
    return;
  }
  enter(state, failover, 'select_slave');
  state.report('warning', '+failover-state-select-slave', primary);
}

function chooseReplica(state: SentinelState, primary: MonitoredPrimary, failover: Failover): void {
  const replica = selectReplica(state, primary);
  if (replica === null) {
    abort(state, primary, 'no-good-slave');
    return;
  }
  state.report('warning', '+selected-slave', replica);
  failover.promoted = replica;
  enter(state, failover, 'send_slaveof_noone');
  state.report('notice', '+failover-state-send-slaveof-noone', replica);
}

function promote(state: SentinelState, replica: MonitoredReplica, failover: Failover, leftMs: number): void {
  const { primary } = replica;
  if (failover.mode === 'coordinated') {
    if (leftMs < MIN_HANDOVER_MS) abort(state, primary, 'master-timeout');
    if (leftMs < MIN_HANDOVER_MS || primary.link.isDisconnected) return;
    sendCoordinatedFailover(primary, replica.address, leftMs);
  } else if (replica.link.isDisconnected) {
    if (leftMs < 0) abort(state, primary, 'slave-timeout');
    return;
  } else {
    sendReplicaOf(replica, null);
  }
  state.report('notice', '+failover-state-wait-promotion', replica);
  enter(state, failover, 'wait_promotion');
}

/** The selected replica's INFO says that it is a primary. From here on the failover cannot be aborted. */
export function onPromoted(state: SentinelState, replica: MonitoredReplica, failover: Failover): void {
  const { primary } = replica;
  primary.configEpoch = failover.epoch;
  enter(state, failover, 'reconf_slaves');
  state.save();
  state.report('warning', '+promoted-slave', replica);
  if (state.crashesAfterPromotion) {
    state.simulateCrash();
    return;
  }
  if (failover.mode === 'coordinated') for (const node of [primary, replica]) finishCoordinatedFailover(node);
  state.report('warning', '+failover-state-reconf-slaves', primary);
  // The next tick sends the new configuration to the connected instances, in hellos.
  for (const instance of primary.instances) instance.helloSentAtMs -= state.periods['publish-period'] + 1;
}

/**
 * The order in which replicas are reconfigured. Redis uses that of a hash table, which differs in each process. Here
 * it varies only if a silent replica could hold up others. It then depends on the Sentinel's id, and so on the seed.
 */
function inOrderOfReconfiguration(
  { myId, nowMs, periods }: SentinelState,
  promoted: MonitoredReplica,
): MonitoredReplica[] {
  const replicas = [...promoted.primary.replicas.values()].filter((replica) => replica !== promoted);
  const isSilent = ({ isSdown, link }: MonitoredReplica): boolean =>
    isSdown || (link.unansweredPingAtMs > 0 && nowMs - link.unansweredPingAtMs >= periods['ping-period']);
  if (!replicas.some((replica) => isSilent(replica) && !replica.link.isDisconnected)) return replicas;
  const first = (Number.parseInt(myId.slice(0, 6), 16) || 0) % replicas.length;
  return [...replicas.slice(first), ...replicas.slice(0, first)];
}

function reconfigureReplicas(
  state: SentinelState,
  primary: MonitoredPrimary,
  promoted: MonitoredReplica,
): void {
  const { nowMs, periods } = state;
  const replicas = inOrderOfReconfiguration(state, promoted);
  const isSyncing = ({ reconfiguration }: MonitoredReplica): boolean =>
    reconfiguration === 'sent' || reconfiguration === 'inprog';
  let syncing = replicas.filter(isSyncing).length;
  for (const replica of replicas) {
    if (syncing >= primary.parallelSyncs) return;
    if (replica.reconfiguration === 'done') continue;
    if (
      replica.reconfiguration === 'sent' &&
      nowMs - replica.reconfigurationSentAtMs > periods['slave-reconf-timeout']
    ) {
      state.report('notice', '-slave-reconf-sent-timeout', replica);
      replica.reconfiguration = 'done';
    }
    if (replica.reconfiguration !== null || replica.link.isDisconnected) continue;
    sendReplicaOf(replica, promoted.address);
    replica.reconfiguration = 'sent';
    replica.reconfigurationSentAtMs = nowMs;
    state.report('notice', '+slave-reconf-sent', replica);
    syncing++;
  }
}

function detectEnd(
  state: SentinelState,
  promoted: MonitoredReplica,
  failover: Failover,
  hasTimedOut: boolean,
): void {
  const { primary } = promoted;
  const remaining = [...primary.replicas.values()].filter(
    (replica) => replica !== promoted && replica.reconfiguration !== 'done',
  );
  if (hasTimedOut) state.report('warning', '+failover-end-for-timeout', primary);
  else if (remaining.some((replica) => !replica.isSdown)) return;
  state.report('warning', '+failover-end', primary);
  enter(state, failover, 'update_config');
  if (!hasTimedOut) return;
  for (const replica of remaining) {
    if (replica.reconfiguration === 'sent' || replica.link.isDisconnected) continue;
    sendReplicaOf(replica, promoted.address);
    replica.reconfiguration = 'sent';
    state.report('notice', '+slave-reconf-sent-be', replica);
  }
}
