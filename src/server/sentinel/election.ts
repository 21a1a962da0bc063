/** Agreement between Sentinels: whether a primary is objectively down, and who leads its failover. */
import { lifecycleLogLevel } from '../releases/lifecycle-log-level.js';
import { since } from '../releases/since.js';
import type { ReplyItem } from '../resp/reply-decoder.js';
import type { MonitoredPrimary, PeerSentinel } from './instances.js';
import type { SentinelState } from './state.js';

/** The maximum random delay, which keeps Sentinels from retrying a failover at the same moment. */
const MAX_DESYNC_MS = 1000;

/**
 * These releases forget the old answers of other Sentinels only while the primary is down, so the answers also count at
 * the start of its next failure.
 */
const keepsAnswers = since({ valkey: '9.1' });

export function majorityOf({ sentinels }: MonitoredPrimary): number {
  return Math.floor((sentinels.size + 1) / 2) + 1;
}

/** How many Sentinels consider the primary down; 0 unless this one does. */
export function countDownReports({ isSdown, sentinels }: MonitoredPrimary): number {
  if (!isSdown) return 0;
  let count = 1;
  for (const peer of sentinels.values()) if (peer.saysPrimaryIsDown) count++;
  return count;
}

export function checkObjectivelyDown(state: SentinelState, primary: MonitoredPrimary): void {
  const agreeing = countDownReports(primary);
  if (agreeing >= primary.quorum === primary.isOdown) return;
  primary.isOdown = !primary.isOdown;
  if (primary.isOdown) {
    primary.odownAtMs = state.nowMs;
    state.report('warning', '+odown', primary, `#quorum ${agreeing}/${primary.quorum}`);
  } else {
    state.report('warning', '-odown', primary);
  }
}

/** While the primary is subjectively down, asks for the others' opinion and, during a failover, for their votes. */
export function askOtherSentinels(
  state: SentinelState,
  primary: MonitoredPrimary,
  when: 'now' | 'periodically',
): void {
  const { nowMs } = state;
  const periodMs = state.periods['ask-period'];
  for (const peer of primary.sentinels.values()) {
    if (nowMs >= answerExpiresAtMs(state, peer)) {
      peer.saysPrimaryIsDown = false;
      peer.leader = null;
    }
    if (!primary.isSdown) continue;
    if (when === 'periodically' && nowMs < state.ticks.dueMs(peer.answeredAtMs, periodMs)) continue;
    const { host, port } = primary.address;
    const candidate = primary.failover === null ? '*' : state.myId;
    peer.send(
      [['SENTINEL', 'is-master-down-by-addr', host, String(port), String(state.currentEpoch), candidate]],
      (reply) => receiveAnswer(state, peer, reply),
    );
  }
}

export function answerExpiresAtMs({ periods, node }: SentinelState, peer: PeerSentinel): number {
  if (!peer.primary.isSdown && keepsAnswers(node.version)) return Number.POSITIVE_INFINITY;
  return peer.answeredAtMs + 5 * periods['ask-period'] + 1;
}

function receiveAnswer(state: SentinelState, peer: PeerSentinel, { items }: ReplyItem): void {
  if (items?.map(({ type }) => type).join('') !== ':$:') return;
  const [isDown, leader, epoch] = items.map(({ text }) => text ?? '*');
  peer.answeredAtMs = state.nowMs;
  peer.saysPrimaryIsDown = isDown === '1';
  if (leader === undefined || leader === '*') return;
  if (peer.leaderEpoch !== Number(epoch))
    state.node.log(lifecycleLogLevel(state.node.version), `${peer.name} voted for ${leader} ${epoch}`);
  peer.leader = leader;
  peer.leaderEpoch = Number(epoch);
}

/**
 * Votes for the first candidate of an epoch, unless a newer epoch is known. The vote is in `primary.leader` and
 * `primary.leaderEpoch`.
 */
export function vote(
  state: SentinelState,
  primary: MonitoredPrimary,
  epoch: number,
  candidate: string,
): void {
  state.observeEpoch(epoch);
  if (primary.leaderEpoch >= epoch || state.currentEpoch > epoch) return;
  primary.leader = candidate;
  primary.leaderEpoch = epoch;
  state.save();
  state.publish('warning', '+vote-for-leader', `${candidate} ${epoch}`);
  if (candidate !== state.myId) postponeNextFailover(state, primary);
}

export function postponeNextFailover(state: SentinelState, primary: MonitoredPrimary): void {
  primary.failoverStartMs = state.nowMs + state.random.below(MAX_DESYNC_MS);
  primary.hasLoggedDelay = false;
}

/**
 * Casts this Sentinel's vote, for the front-runner or else itself, unless it has voted already. A leader needs both the
 * quorum and a majority.
 */
export function isElected(state: SentinelState, primary: MonitoredPrimary, epoch: number): boolean {
  const votes = new Map<string, number>();
  for (const { leader, leaderEpoch } of primary.sentinels.values())
    if (leader !== null && leaderEpoch === state.currentEpoch)
      votes.set(leader, (votes.get(leader) ?? 0) + 1);
  const [frontRunner] = [...votes].sort((one, other) => other[1] - one[1]);
  vote(state, primary, epoch, frontRunner?.[0] ?? state.myId);
  const ownVote = primary.leader === state.myId && primary.leaderEpoch === epoch ? 1 : 0;
  return (votes.get(state.myId) ?? 0) + ownVote >= Math.max(majorityOf(primary), primary.quorum);
}
