/** Starts a manual failover on the replica that has received CLUSTER FAILOVER (cluster.c, clusterCommand; CLUSTER FAILOVER command page). */
import { termsFor } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import { sendManualFailoverStart } from '../bus/broadcast.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { bumpConfigEpoch } from './epochs.js';
import { letManualFailoverStart, manualFailoverTimeoutMs, resetManualFailover } from './manual-failover.js';
import { replaceMyMaster } from './promotion.js';

/** 'default' needs the master's consent and an election, 'force' only the election, and 'takeover' neither. */
export type FailoverMode = 'default' | 'force' | 'takeover';

/** A forced failover does not wait for the cron. */
const forcesFailoverImmediately = since({ valkey: '8.1.0' });
const namesRequester = since({ valkey: '8.0.0' });

/** The client that requested the failover, for the log. */
export interface FailoverRequester {
  readonly who: 'user' | 'primary';
  readonly client: () => string;
}

export function requestFailover(
  state: ClusterState,
  mode: FailoverMode,
  { who, client }: FailoverRequester = { who: 'user', client: () => '' },
): void {
  const { host, manualFailover, myself } = state;
  if (myself.isMaster || myself.replicaOf === null) {
    throw new Error(`node ${myself.id} was told to fail over without being a replica of a known master`);
  }
  resetManualFailover(state);
  manualFailover.endMs = host.nowMs() + manualFailoverTimeoutMs(state);
  host.emit({ kind: 'manual-failover', step: 'started' });
  const request = namesRequester(state.version) ? `${who} request from '${client()}'` : 'user request';
  const byRequester = namesRequester(state.version) ? ` (${request})` : '';
  if (mode === 'takeover') {
    host.log('notice', `Taking over the ${termsFor(state.version).primary} (${request}).`);
    bumpConfigEpoch(state);
    replaceMyMaster(state);
  } else if (mode === 'force') {
    host.log('notice', `Forced failover ${who} request accepted${byRequester}.`);
    letManualFailoverStart(state);
    if (forcesFailoverImmediately(state.version)) state.doBeforeSleep(BeforeSleepFlag.HANDLE_MANUAL_FAILOVER);
  } else {
    host.log('notice', `Manual failover user request accepted${byRequester}.`);
    sendManualFailoverStart(state, myself.replicaOf);
  }
}
