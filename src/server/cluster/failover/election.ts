/**
 * The replica's side of a failover election (cluster.c, clusterHandleSlaveFailover; specification, "Replica election
 * and promotion").
 *
 * When its master is flagged FAIL, a replica with recent enough data schedules an election. The delay lets the FAIL
 * message spread, and lets the replica with the most data go first. The replica then increments currentEpoch and asks
 * for votes. Each master with slots votes at most once per epoch (votes.ts), so only one replica can get a majority.
 * The winner makes that epoch its config epoch and claims the slots (promotion.ts), and the greater epoch makes other
 * nodes accept the claim. An election without a majority expires and is repeated.
 */
import { termsFor } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import { broadcastPong, sendVoteRequest } from '../bus/broadcast.js';
import { BeforeSleepFlag, type CantFailoverReason, type ClusterState } from '../cluster-state.js';
import { ELECTION_TIMEOUT_MIN_MS, ELECTION_ZERO_OFFSET_DELAY_MS } from '../constants.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { electionDelays, failedMasterRank, isBestReplica, replicaRank } from './election-delays.js';
import { logStalledFailover } from './failover-log.js';
import { replaceMyMaster } from './promotion.js';

/** A master without slots is failed over too. */
export const failsOverEmptyMasters = since({ valkey: '8.0.0' });
/** A waiting replica whose rank improves asks for votes earlier. */
const shortensDelays = since({ valkey: '8.0.0' });
/** An election without a delay begins in the step that schedules it. */
const startsElectionImmediately = since({ valkey: '8.1.0' });
/** A replica with the offset 0 waits longer, because it may not know the other replicas yet. */
const delaysUnsyncedReplicas = since({ valkey: '9.0.0' });
/** A manual failover sets the rank of the failed master to 0, which shows in the log. */
const clearsFailedMasterRank = since({ valkey: '9.0.0' });

/** Runs one step of this replica's failover. It is called by the cron, and after an event such as a vote. */
export function handleReplicaFailover(state: ClusterState): void {
  const { host, election, manualFailover, myself } = state;
  state.todo &= ~BeforeSleepFlag.HANDLE_FAILOVER;
  const nowMs = host.nowMs();
  const manual = manualFailover.endMs !== 0 && manualFailover.canStart;
  const timeoutMs = Math.max(host.config['cluster-node-timeout'] * 2, ELECTION_TIMEOUT_MIN_MS);
  const retryMs = timeoutMs * 2;
  // The age is negative while a scheduled election is not due yet.
  const ageMs = nowMs - election.timeMs;

  const master = myself.replicaOf;
  if (
    myself.isMaster ||
    master === null ||
    (!master.isFailing && !manual) ||
    (host.config['cluster-replica-no-failover'] && !manual) ||
    (master.slots.count === 0 && !failsOverEmptyMasters(state.version))
  ) {
    election.stalledReason = 'none';
    return;
  }
  if (!manual && isDataTooOld(state, nowMs)) {
    stall(state, 'data-age');
    return;
  }
  let isExpired = ageMs > timeoutMs;
  if (ageMs > retryMs) {
    if (scheduleElection(state, master, nowMs)) return;
    isExpired = false;
  } else if (!election.sent && manualFailover.endMs === 0) {
    followRanks(state, master, nowMs);
  }

  if (nowMs < election.timeMs) {
    stall(state, 'waiting-delay');
  } else if (isExpired) {
    stall(state, 'expired');
  } else if (!election.sent) {
    askForVotes(state, master);
  } else if (election.votes >= state.quorum) {
    win(state);
  } else {
    stall(state, 'waiting-votes');
  }
}

/** Counts a vote for this replica. The voter is not stored, because a master votes only once in each epoch. */
export function onVote(state: ClusterState, sender: ClusterNode, senderCurrentEpoch: number): void {
  const { election, host } = state;
  if (!sender.isMaster || sender.slots.count === 0 || senderCurrentEpoch < election.epoch) return;
  election.votes++;
  host.emit({ kind: 'vote-received', from: sender.id, epoch: election.epoch, votes: election.votes });
  state.doBeforeSleep(BeforeSleepFlag.HANDLE_FAILOVER);
}

/**
 * Whether this replica has been out of touch with its master for too long to replace it, in whole seconds as in Redis.
 * A replica that has not reached its master since it started counts from 1970.
 */
export function isDataTooOld(state: ClusterState, nowMs: number): boolean {
  const { config, replication } = state.host;
  const factor = config['cluster-replica-validity-factor'];
  if (factor === 0) return false;
  const nodeTimeoutMs = config['cluster-node-timeout'];
  const sinceMs = replication.isMasterLinkUp()
    ? replication.lastMasterInteractionMs()
    : replication.masterLinkDownSinceMs();
  let dataAgeMs = (state.seconds(nowMs) - state.seconds(sinceMs)) * 1000;
  // Detecting the master's failure takes one node timeout, which does not count towards the age.
  if (dataAgeMs > nodeTimeoutMs) dataAgeMs -= nodeTimeoutMs;
  return dataAgeMs > config['repl-ping-replica-period'] * 1000 + nodeTimeoutMs * factor;
}

/** Sets the time of the next election. @returns false if the caller should start it immediately. */
function scheduleElection(state: ClusterState, master: ClusterNode, nowMs: number): boolean {
  const { host, election } = state;
  const delays = electionDelays(state);
  election.votes = 0;
  election.sent = false;
  election.rank = replicaRank(state, master);
  election.failedMasterRank = failedMasterRank(state);
  const offset = host.replication.offset();
  election.timeMs =
    nowMs +
    delays.fixedMs +
    (delays.randomMs === 0 ? 0 : state.timing.below(delays.randomMs)) +
    election.rank * delays.rankMs +
    election.failedMasterRank * delays.failedMasterMs;
  if (offset === 0 && delaysUnsyncedReplicas(state.version)) election.timeMs += ELECTION_ZERO_OFFSET_DELAY_MS;
  if (state.manualFailover.endMs !== 0) {
    election.timeMs = nowMs;
    election.rank = 0;
    if (clearsFailedMasterRank(state.version)) election.failedMasterRank = 0;
    if (!startsElectionImmediately(state.version)) state.doBeforeSleep(BeforeSleepFlag.HANDLE_FAILOVER);
  }
  if (isBestReplica(state, master)) {
    election.timeMs = nowMs;
    host.log('notice', 'This is the best ranked replica and can initiate the election immediately.');
  }
  const ranks = startsElectionImmediately(state.version)
    ? `rank #${election.rank}, primary rank #${election.failedMasterRank}`
    : `rank #${election.rank}`;
  const delayMs = election.timeMs - nowMs;
  host.log('notice', `Start of election delayed for ${delayMs} milliseconds (${ranks}, offset ${offset}).`);
  host.emit({ kind: 'election-scheduled', delayMs, rank: election.rank, offset });
  // The other replicas need this node's offset to compute their ranks.
  broadcastPong(state, 'replicas-of-my-shard');
  return delayMs > 0 || !startsElectionImmediately(state.version);
}

/**
 * Moves a scheduled election if the rank of this replica or of its failed master has changed. Only Valkey 8 and later
 * can move it earlier.
 */
function followRanks(state: ClusterState, master: ClusterNode, nowMs: number): void {
  const { host, election } = state;
  const delays = electionDelays(state);
  const rank = replicaRank(state, master);
  if (rank > election.rank || (rank !== election.rank && shortensDelays(state.version))) {
    const addedMs = (rank - election.rank) * delays.rankMs;
    election.timeMs += addedMs;
    election.rank = rank;
    host.log('notice', `Replica rank updated to #${rank}, added ${addedMs} milliseconds of delay.`);
  }
  const masterRank = failedMasterRank(state);
  if (masterRank !== election.failedMasterRank) {
    const addedMs = (masterRank - election.failedMasterRank) * delays.failedMasterMs;
    election.timeMs += addedMs;
    election.failedMasterRank = masterRank;
    host.log(
      'notice',
      `Failed primary rank updated to #${masterRank}, added ${addedMs} milliseconds of delay.`,
    );
  }
  if (isBestReplica(state, master)) {
    election.timeMs = nowMs;
    host.log('notice', 'Myself become the best ranked replica, initiate the election immediately.');
  }
}

function askForVotes(state: ClusterState, master: ClusterNode): void {
  const { host, election } = state;
  state.currentEpoch++;
  election.epoch = state.currentEpoch;
  const myEpoch = startsElectionImmediately(state.version)
    ? `, node config epoch is ${master.configEpoch}`
    : '.';
  host.log('notice', `Starting a failover election for epoch ${state.currentEpoch}${myEpoch}`);
  host.emit({ kind: 'election-started', epoch: election.epoch, votesNeeded: state.quorum });
  // The best replica asks at once, so it forces the votes of masters that have not received the FAIL message yet.
  sendVoteRequest(state, state.manualFailover.endMs !== 0 || isBestReplica(state, master));
  election.sent = true;
  state.doBeforeSleep(
    BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.FSYNC_CONFIG,
  );
}

function win(state: ClusterState): void {
  const { host, election, myself } = state;
  host.log('notice', `Failover election won: I'm the new ${termsFor(state.version).primary}.`);
  host.emit({ kind: 'election-won', epoch: election.epoch });
  if (myself.configEpoch < election.epoch) {
    myself.configEpoch = election.epoch;
    host.log('notice', `configEpoch set to ${myself.configEpoch} after successful failover`);
    host.emit({ kind: 'config-epoch-changed', epoch: myself.configEpoch, reason: 'election' });
  }
  replaceMyMaster(state);
}

function stall(state: ClusterState, reason: CantFailoverReason): void {
  const { election, host } = state;
  if (reason === 'expired' && election.stalledReason !== 'expired' && election.sent) {
    host.emit({ kind: 'election-expired', epoch: election.epoch });
  }
  logStalledFailover(state, reason);
}
