/**
 * Lets a test's virtual time skip a Sentinel's heartbeats: PING, INFO, hellos, questions to other Sentinels, and
 * attempts to reconnect.
 *
 * A heartbeat that was exchanged after the last change to any node, and changed nothing, is expected to change nothing
 * next time. What is left are the Sentinel's timeouts, which are known in advance.
 */
import type { Node } from '../node/node.js';
import { HELLO_CHANNEL } from '../replication/primary-side.js';
import { encodeRequest } from '../resp/request-encoder.js';
import { answerExpiresAtMs, countDownReports } from './election.js';
import { electionEndsAtMs, nextFailoverAtMs } from './failover.js';
import { helloFor } from './hello.js';
import { mayNeedReconfiguration } from './info.js';
import type { MonitoredInstance, MonitoredPrimary } from './instances.js';
import { infoPeriodOf, isAnswering, pingPeriodOf, subjectivelyDownAtMs } from './monitoring.js';
import type { SentinelState } from './state.js';
import { MAX_TICK_INTERVAL_MS } from './ticks.js';

const NEVER = Number.POSITIVE_INFINITY;

/**
 * @param unchangedMs the time since the last change to any node or link.
 * @returns when the Sentinel next has more to do than heartbeats; null if it is busy now.
 */
export function sentinelIdleUntilMs(state: SentinelState, unchangedMs: number): number | null {
  const { nowMs, periods } = state;
  const roundMs = Math.max(periods['ping-period'], periods['publish-period'], periods['ask-period']);
  if (state.isTilted || unchangedMs < roundMs + MAX_TICK_INTERVAL_MS) return null;
  let untilMs = NEVER;
  for (const primary of state.primaries.values()) {
    untilMs = Math.min(untilMs, failoverDeadlineMs(state, primary));
    for (const instance of primary.instances)
      untilMs = Math.min(untilMs, deadlineMs(state, instance, nowMs - unchangedMs));
  }
  return untilMs > nowMs ? untilMs : null;
}

function failoverDeadlineMs(state: SentinelState, primary: MonitoredPrimary): number {
  if (countDownReports(primary) >= primary.quorum !== primary.isOdown) return 0;
  if (primary.failover === null) return primary.isOdown ? nextFailoverAtMs(primary) : NEVER;
  return primary.failover.state === 'wait_start' ? electionEndsAtMs(state, primary) : 0;
}

function deadlineMs(state: SentinelState, instance: MonitoredInstance, changedAtMs: number): number {
  const { nowMs, ticks } = state;
  const { link, primary, isSdown } = instance;
  const downMs = subjectivelyDownAtMs(state, instance);
  if (isSdown !== nowMs >= downMs || (!isSdown && link.pendingCommands > 0)) return 0;
  const untilMs = isSdown ? NEVER : downMs;
  // A client may have killed the connection, as with CLIENT KILL. Only a new attempt shows whether the instance is
  // still there, so the Sentinel is busy until then.
  if (!isSdown && link.isDisconnected && link.reconnectedAtMs <= link.pongAtMs) return 0;
  const answers = isAnswering(instance);
  // A hello is overdue if it was refused. The Sentinel then keeps repeating it, and so is not idle.
  if (answers && nowMs - instance.helloSentAtMs > 2 * state.periods['publish-period']) return 0;
  if (instance.kind === 'sentinel') {
    const hasAnswer = instance.saysPrimaryIsDown || instance.leader !== null;
    const isAsked = answers && primary.isSdown;
    return hasAnswer && !isAsked ? Math.min(untilMs, answerExpiresAtMs(state, instance)) : untilMs;
  }
  if (!answers || (instance.infoAtMs > changedAtMs && !mayNeedReconfiguration(instance))) return untilMs;
  return Math.min(untilMs, ticks.from(ticks.dueMs(instance.infoAtMs, infoPeriodOf(state, instance))));
}

/**
 * INFO brings offsets and other figures that change all the time, so the last one to each node before `endMs` must not
 * be skipped.
 * @returns when the earliest of those last INFOs is sent, or `endMs`.
 */
export function lastInfoRoundMs(state: SentinelState, endMs: number): number {
  let firstMs = endMs;
  for (const instance of state.instances) {
    if (instance.kind === 'sentinel' || !isAnswering(instance)) continue;
    // The offset of a replica whose link is down cannot change.
    if (instance.kind === 'slave' && instance.masterLinkDownMs !== 0) continue;
    const sent = state.ticks.repeat(instance.infoAtMs, infoPeriodOf(state, instance), state.nowMs, endMs - 1);
    if (sent.count > 0) firstMs = Math.min(firstMs, sent.lastMs);
  }
  return firstMs;
}

/** Sets the timestamps that the heartbeats of the last `durationMs` would have left. */
export function skipSentinelHeartbeats(state: SentinelState, durationMs: number): void {
  const { nowMs, ticks, periods } = state;
  const last = (lastMs: number, periodMs: number): number =>
    ticks.repeat(lastMs, periodMs, nowMs - durationMs, nowMs).lastMs;
  state.tickAtMs = nowMs;
  for (const instance of state.instances) {
    const { link } = instance;
    if (!isAnswering(instance)) {
      // A refused connect takes a millisecond, so an attempt from the very start of the skip also counts as refused.
      const isRefused = link.isDisconnected || link.reconnectedAtMs === nowMs - durationMs;
      if (isRefused) link.reconnectedAtMs = last(link.reconnectedAtMs, periods['ping-period']);
      continue;
    }
    link.pingAtMs = link.pongAtMs = link.availableAtMs = last(link.pongAtMs, pingPeriodOf(state, instance));
    instance.helloSentAtMs = last(instance.helloSentAtMs, periods['publish-period']);
    if (instance.kind === 'sentinel') {
      instance.helloAtMs = last(instance.helloAtMs, periods['publish-period']);
      if (instance.primary.isSdown)
        instance.answeredAtMs = last(instance.answeredAtMs, periods['ask-period']);
    } else {
      link.helloActivityAtMs = Math.max(link.helloActivityAtMs, instance.helloSentAtMs);
      const infoAtMs = last(instance.infoAtMs, infoPeriodOf(state, instance));
      if (instance.kind === 'slave' && instance.masterLinkDownMs > 0)
        instance.masterLinkDownMs += Math.round((infoAtMs - instance.infoAtMs) / 1000) * 1000;
      instance.infoAtMs = infoAtMs;
    }
  }
}

/**
 * When idle time is skipped, applies this Sentinel's omitted pings and hellos to the other nodes. A primary replicates hellos,
 * which raises its offset and fills its backlog. Call it before skipSentinelHeartbeats().
 */
export function deliverSkippedHeartbeats(
  state: SentinelState,
  nodes: readonly Node[],
  durationMs: number,
): void {
  const { nowMs, ticks, periods } = state;
  const fromMs = nowMs - durationMs;
  const periodsByName = new Map<string | null, number>([
    [state.clientName('cmd'), periods['ping-period']],
    [state.clientName('pubsub'), periods['publish-period']],
  ]);
  for (const { sessions } of nodes)
    for (const session of sessions.values())
      if (
        fromMs - session.lastInteractionMs <=
        2 * (periodsByName.get(session.name) ?? Number.NEGATIVE_INFINITY)
      )
        session.lastInteractionMs += durationMs;
  for (const instance of state.instances) {
    const { port } = instance.address;
    const receiver = nodes.find(
      ({ config: { values } }) => port === values.port || port === values['tls-port'],
    );
    const hello = helloFor(state, instance);
    if (receiver?.isReplica !== false || hello === null || !isAnswering(instance)) continue;
    const { count } = ticks.repeat(instance.helloSentAtMs, periods['publish-period'], fromMs, nowMs);
    const command = encodeRequest(['PUBLISH', HELLO_CHANNEL, hello]);
    for (const { replication } of count === 0 ? [] : nodes)
      if (replication.replicationId === receiver.replication.replicationId)
        replication.skipHellos(command, count);
  }
}
