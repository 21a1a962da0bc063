/** Logs why a failover is stalled, with a rate limit (cluster.c, clusterLogCantFailover). */
import { termsFor } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { CantFailoverReason, ClusterState } from '../cluster-state.js';
import { CANT_FAILOVER_LOG_DELAY_MS, CANT_FAILOVER_RELOG_PERIOD_S } from '../constants.js';

const textsOf = (primary: string): Record<CantFailoverReason, string> => ({
  none: 'Unknown reason code.',
  'data-age': `Disconnected from ${primary} for longer than allowed. Please check the 'cluster-replica-validity-factor' configuration option.`,
  'waiting-delay': 'Waiting the delay before I can start a new failover.',
  expired: 'Failover attempt expired.',
  'waiting-votes': 'Waiting for votes, but majority still not reached.',
});

/** A stalled failover is logged from its start, and then normally every second. */
const logsEverySecond = since({ valkey: '8.0.0' });
/** A replica whose data is too old logs that only every ten seconds. */
const logsOldDataRarely = since({ valkey: '8.1.0' });

function relogPeriodS({ version }: ClusterState, reason: CantFailoverReason): number {
  if (reason === 'data-age' && logsOldDataRarely(version)) return CANT_FAILOVER_RELOG_PERIOD_S;
  return logsEverySecond(version) ? 1 : CANT_FAILOVER_RELOG_PERIOD_S;
}

export function logStalledFailover(state: ClusterState, reason: CantFailoverReason): void {
  const { election, host, myself } = state;
  const nowMs = host.nowMs();
  const elapsedS = state.seconds(nowMs) - state.seconds(election.stalledLoggedAtMs);
  if (reason === election.stalledReason && elapsedS < relogPeriodS(state, reason)) return;
  election.stalledReason = reason;

  // After the master's failure, Redis logs no stall until the failover has taken longer than usual.
  const master = myself.replicaOf;
  const quietMs = host.config['cluster-node-timeout'] + CANT_FAILOVER_LOG_DELAY_MS;
  if (master?.isFailing && nowMs - master.failTimeMs < quietMs && !logsEverySecond(state.version)) return;

  election.stalledLoggedAtMs = nowMs;
  host.log('notice', `Currently unable to failover: ${textsOf(termsFor(state.version).primary)[reason]}`);
  if (reason === 'waiting-votes' || reason === 'expired') {
    host.log('notice', `Needed quorum: ${state.quorum}. Number of votes received so far: ${election.votes}`);
  }
}
