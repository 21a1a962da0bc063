/** Failures that point at a client: an error that came from it, a connection that it kept, or one that it never opened again. */

import { ownValue } from '../../base/own-values.js';
import { isAssertion } from '../failure-id.js';
import { FAULTS } from '../faults.js';
import { secondsText } from '../report/summary.js';
import { needsNewMaster } from '../schedule.js';
import { isTracedCommand, type RunTrace, type TracedCommand, type TracedConnection } from '../trace.js';
import {
  asWeakSuspect,
  type Evidence,
  faultText,
  isApplicationError,
  type SuspectedCause,
  suspectedCause,
  withExperiment,
  withFallbackExperiment,
} from './evidence.js';
import { rerunKeepingBlockedClient, rerunWithMilderFault } from './experiments.js';
import { type CommandHistory, wasExecuted } from './history.js';
import { REMEDIES } from './remedies.js';
import { isRefused } from './retries.js';

const TIMED_OUT = /time[ds]?[ -]?out/i;
const CONNECTION_ERROR = /connection|socket|ECONN|EPIPE|abort|closed|offline/i;
const GAVE_UP = /sentinel|retries|redirections|slots cache|all the root nodes|all startup nodes/i;
/** Matches the errors of a client that will not connect again. */
const ENDED = /(?:connection|client) is closed/i;

/**
 * The rules for failures that point at a client, the most specific first. Each returns the causes that it
 * finds.
 */
export const CLIENT_RULES: readonly ((evidence: Evidence) => SuspectedCause[])[] = [
  unhandled,
  slowRecovery,
  quotedReply,
  parserError,
  ignoredSentinels,
  (evidence) => [...keptSilentConnection(evidence), ...timedOut(evidence)],
  neverReconnected,
  leftSentinels,
  outlasted,
  errorReachedCaller,
];

function isClientError({ failure, clientText }: Evidence, pattern: RegExp): boolean {
  return failure.source !== 'hang' && !isAssertion(failure.error) && pattern.test(clientText);
}

function unhandled({ failure, last }: Evidence): SuspectedCause[] {
  if (failure.source !== 'unhandledRejection' && failure.source !== 'uncaughtException') return [];
  const what = failure.source === 'unhandledRejection' ? 'An unhandled rejection' : 'An uncaught exception';
  return [
    suspectedCause(
      'unhandled-error',
      last.tracedCommand,
      `${what} would have ended the process`,
      REMEDIES.catchErrors,
      '',
    ),
  ];
}

function slowRecovery({ failure: { needsMs }, last, hit }: Evidence): SuspectedCause[] {
  if (needsMs === undefined || !Number.isFinite(needsMs)) return [];
  const title = `The scenario recovers from ${faultText(last)} at ${hit.text}, but takes ${secondsText(needsMs)}`;
  return [suspectedCause('slow-recovery', hit, title, REMEDIES.slowRecovery, '')];
}

function quotedReply({ run, history, clientText, asReleased }: Evidence): SuspectedCause[] {
  const quoted = history.sent.filter(
    (one) => isRefused(one) && new RegExp(`\\b${one.errorCode}\\b`).test(clientText),
  );
  const redirection = asReleased ? undefined : /\b(?:MOVED|ASK) \d+ /.exec(clientText)?.[0];
  const refused = quoted.findLast(({ reply }) => reply?.startsWith(redirection ?? '')) ?? quoted.at(-1);
  return refused === undefined ? [] : [suspectErrorReply(run, refused)];
}

export function suspectErrorReply(run: RunTrace, subject: TracedCommand): SuspectedCause {
  // Report EXECABORT as OOM if a queued command was refused with OOM.
  const isFull =
    subject.errorCode === 'EXECABORT' &&
    run.entries.some((one) => isTracedCommand(one) && one.errorCode === 'OOM');
  const code = isFull ? 'OOM' : (subject.errorCode as string);
  const isToNewMaster =
    /^(?:MOVED|ASK)$/.test(code) && run.triggered.some(({ fault }) => needsNewMaster(fault));
  const title = `${subject.text} failed with ${code}${isToNewMaster ? ' to a master that had just joined' : ''}`;
  if (code === 'NOSCRIPT') return suspectedCause('missing-script', subject, title, REMEDIES.sendScript, code);
  if (code === 'NOGROUP') return suspectedCause('lost-data', subject, title, REMEDIES.createGroup, code);
  const isInGroup = run.triggered.some(({ tracedCommand }) => tracedCommand.isInGroup);
  const remedies: Partial<Record<string, string>> = {
    READONLY: isInGroup ? REMEDIES.askSentinels : REMEDIES.formerMaster(code),
    UNBLOCKED: REMEDIES.formerMaster(code),
    NOREPLICAS: REMEDIES.minReplicas,
    EXECABORT: REMEDIES.retryTransaction,
    OOM: REMEDIES.outOfMemory,
    LOADING: REMEDIES.retryLater,
    MASTERDOWN: REMEDIES.retryLater,
    CLUSTERDOWN: REMEDIES.retryLater,
  };
  const remedy = isToNewMaster ? REMEDIES.unknownNode : (ownValue(remedies, code) ?? REMEDIES.retryRefused);
  return suspectedCause('error-reply', subject, title, remedy, code);
}

function parserError(evidence: Evidence): SuspectedCause[] {
  const isCut = evidence.last.fault.kind === 'cut-reply';
  return isCut && isClientError(evidence, /protocol|pars/i) ? [suspectPartialReply(evidence)] : [];
}

export function suspectPartialReply({ last, hit }: Evidence): SuspectedCause {
  const title = `The scenario failed after half of the ${hit.role === 'push' ? '' : 'reply to '}${hit.text}`;
  return withExperiment(
    rerunWithMilderFault(last, 'lost-reply', 'the whole reply is lost'),
    suspectedCause('partial-reply', hit, title, REMEDIES.resetParser, ''),
  );
}

/** Whether the Sentinels have replaced a primary that is dead or frozen. */
function hasLostPrimary({ last, hit }: Evidence): boolean {
  return /^node-/.test(last.fault.kind) && hit.isInGroup && !hit.isOnReplica;
}

/**
 * Detects a client that knows only the address of the old primary, so no timeout and no further retry can
 * help it.
 */
function ignoredSentinels(evidence: Evidence): SuspectedCause[] {
  const { run, history, last, hit, asReleased } = evidence;
  if (asReleased || !hasLostPrimary(evidence)) return [];
  const start = history.positionOf(last.tracedCommand);
  const toSentinels = run.connections.filter(({ isOnSentinel }) => isOnSentinel);
  const hasReturnedBlindly =
    run.connections.some(({ openedAt, silence }) => openedAt > start && silence !== null) &&
    toSentinels.every(({ closed }) => closed !== null && closed.at <= start);
  const hasMoved = history.effective.some((one) => history.positionOf(one) > start && !one.isOnReplica);
  if (hasMoved || (toSentinels.length > 0 && !hasReturnedBlindly)) return [];
  const title = `The client did not ask the Sentinels for the new primary after the old one failed at ${hit.text}`;
  return [suspectedCause('no-reconnect', hit, title, REMEDIES.askSentinels, 'old primary')];
}

/** Whether the command's connection went silent, and the client never closed it. */
export function isSilentConnectionKept({ connections }: RunTrace, { connection }: TracedCommand): boolean {
  return connections.some(
    ({ number, silence, closed }) => number === connection && silence !== null && closed?.by !== 'client',
  );
}

/** Detects a client that depended on a silent connection and never closed it. */
function keptSilentConnection(evidence: Evidence): SuspectedCause[] {
  const { run, history, failure, last, hit, asReleased } = evidence;
  const isStuck = failure.source === 'hang' || isClientError(evidence, TIMED_OUT);
  const needed = run.connections.find(
    ({ silence, closed, waitedIn }) =>
      closed?.by !== 'client' && (silence === 'used' || (isStuck && silence !== null && waitedIn !== null)),
  );
  // Also look for a client that sent nothing because it was waiting, in a blocking command or for a lost
  // reply.
  const awaited = new Set(history.sent.filter(({ lost }) => lost === 'reply').map((one) => one.connection));
  const waiting = run.connections.find(
    ({ number, silence, closed, waitedIn }) =>
      closed?.by !== 'client' && silence !== null && (waitedIn !== null || awaited.has(number)),
  );
  const kept = needed ?? (asReleased ? undefined : waiting);
  if (kept === undefined) return [];
  let remedy: string = REMEDIES.socketTimeout;
  if (kept.isOnSentinel) remedy = REMEDIES.sentinelTimeout;
  else if (kept.waitedIn?.name.endsWith('SUBSCRIBE')) remedy = REMEDIES.pingSubscriber;
  else if (last.fault.kind === 'node-frozen' && hit.isInGroup) remedy = REMEDIES.followSentinels;
  let title = `The client kept waiting on a connection that went silent at ${hit.text}`;
  if (!isStuck && remedy === REMEDIES.socketTimeout && hasWrittenLate(evidence)) {
    title = `${hit.text} got no reply on a silent connection, and ran after the application had moved on`;
    remedy = REMEDIES.expectLateWrite;
  }
  const found: SuspectedCause = {
    ...suspectedCause('silent-connection', hit, title, remedy, kept.isOnSentinel ? 'Sentinel' : ''),
    // If all faults were `silent-connection`, report this cause even if no rerun confirms it. The rerun
    // closes the connection instead of silencing it, so it fails too if the client throws on a close.
    isEvident: run.triggered.every(({ fault }) => fault.kind === 'silent-connection'),
    ...(needed === undefined && last.fault.kind !== 'silent-connection' && { weight: 'needs proof' }),
  };
  if (last.fault.kind === 'node-frozen')
    return [
      withExperiment(
        rerunWithMilderFault(last, 'node-down', 'the node dies and closes its connections instead'),
        found,
      ),
    ];
  if (last.fault.kind !== 'silent-connection') return [found];
  const closing = last.fault.stage === 'after' ? 'lost-reply' : 'lost-request';
  return [withExperiment(rerunWithMilderFault(last, closing, 'the connection closes instead'), found)];
}

/** Whether the fault lost only one write, which the client sent again after withFaults(). */
function hasWrittenLate({ history, hit }: Evidence): boolean {
  return (
    history.sent.every((one) => one === hit || one.lost === null) &&
    history.attemptsAfter(hit).some(({ phase, wrote }) => phase === 'after' && wrote)
  );
}

export function findLateWrites(evidence: Evidence): SuspectedCause[] {
  if (!isOutage(evidence) || !hasWrittenLate(evidence)) return [];
  const title = `${evidence.hit.text} got no reply during an outage, and ran after the application had moved on`;
  const found = suspectedCause('outage', evidence.hit, title, REMEDIES.expectLateWrite, 'late write');
  return [{ ...withExperiment(outageOf(evidence).experiment, found), weight: 'needs proof' }];
}

function timedOut(evidence: Evidence): SuspectedCause[] {
  const isTimeout = isClientError(evidence, TIMED_OUT) && neverReconnected(evidence).length === 0;
  return isTimeout ? [timeoutOf(evidence)] : [];
}

function timeoutOf({ failure, hit }: Evidence): SuspectedCause {
  const outcome = failure.source === 'action' ? 'the error reached the caller' : 'the scenario failed';
  let what = `The ${hit.role === 'push' ? '' : 'reply to '}${hit.text} was late`;
  if (hit.role === 'timer') what = `A timeout ended while ${hit.text} was late`;
  else if (hit.lost === 'request' || (hit.lost === 'reply' && !hit.isLate)) what = `${hit.text} timed out`;
  return suspectedCause('timeout', hit, `${what}, and ${outcome}`, REMEDIES.catchTimeout, '');
}

function isOutage({ last }: Evidence): boolean {
  return FAULTS[last.fault.kind].isOutage === true;
}

/**
 * Returns the connections to data nodes that were open before the first fault and that a fault then closed.
 * `missing` counts those for which no client has reconnected.
 */
export function connectionsClosedByFaults({ run, history }: Evidence): {
  readonly closed: TracedConnection[];
  readonly missing: number;
} {
  const start = Math.min(
    ...run.triggered.map(({ tracedCommand }) => history.positionOf(tracedCommand)).filter((at) => at >= 0),
  );
  const tracedConnections = run.connections.filter(({ isOnSentinel }) => !isOnSentinel);
  const closed = tracedConnections.filter(
    (tracedConnection) => tracedConnection.closed?.by === 'node' && tracedConnection.openedAt <= start,
  );
  const since = Math.min(...closed.map((tracedConnection) => tracedConnection.closed?.at ?? 0));
  const opened = tracedConnections.filter(
    (tracedConnection) =>
      tracedConnection.openedAt >= since &&
      !closed.includes(tracedConnection) &&
      tracedConnection.closed?.by !== 'node',
  );
  return { closed, missing: closed.length - opened.length };
}

/** The blocking command or subscription of a closed connection, if nobody sent it again. */
export function abandonedBlockingCommand(
  { history }: Evidence,
  { waitedIn, closed }: TracedConnection,
): TracedCommand | null {
  const isRepeated = history.sent.some(
    (one) =>
      one.name === waitedIn?.name &&
      one.keys[0] === waitedIn.keys[0] &&
      one.lost !== 'request' &&
      history.positionOf(one) >= (closed?.at ?? 0),
  );
  return isRepeated ? null : waitedIn;
}

function neverReconnected(evidence: Evidence): SuspectedCause[] {
  const { run, failure, last, hit } = evidence;
  const { closed, missing } = connectionsClosedByFaults(evidence);
  const isSentinelDown = last.fault.kind === 'sentinel-down';
  const hasEnded = failure.source !== 'action' && isClientError(evidence, ENDED);
  const hasGivenUp = isSentinelDown && (failure.source === 'hang' || isClientError(evidence, GAVE_UP));
  if (missing <= 0 || !(run.hadTimeToReconnect || hasEnded || hasGivenUp)) return [];
  const worker = closed
    .map((tracedConnection) => abandonedBlockingCommand(evidence, tracedConnection))
    .find(Boolean);
  // Blame a missing reconnect only after a hang or a connection error. Pools, cluster clients and per-request
  // clients connect on demand, so they may just not have needed a connection.
  const isNeeded =
    failure.source === 'hang' ||
    isClientError(evidence, CONNECTION_ERROR) ||
    isClientError(evidence, GAVE_UP);
  const isAllGone =
    missing === closed.length &&
    (failure.source !== 'action' || closed.some(({ isFromSetup }) => isFromSetup));
  if (worker == null && !hasEnded && !(isAllGone && isNeeded)) return [];
  if (isSentinelDown) {
    const title = `The client did not reconnect after a Sentinel died at ${hit.text}`;
    return [suspectedCause('no-reconnect', hit, title, REMEDIES.everySentinel, 'Sentinel')];
  }
  const after = `${isOutage(evidence) ? 'an outage' : 'its connection closed'} at ${hit.text}`;
  const title =
    worker == null || isAllGone
      ? `The client sent nothing more after ${after}`
      : `The client that waited in ${worker.text} did not reconnect after ${after}`;
  const experiment =
    worker != null && !isAllGone && isApplicationError(evidence)
      ? rerunKeepingBlockedClient(last, worker)
      : undefined;
  return [
    withFallbackExperiment(
      experiment,
      suspectedCause('no-reconnect', hit, title, REMEDIES.reconnectForever, ''),
    ),
  ];
}

/** Detects a client that was subscribed to the Sentinels, lost them, never reconnected to any, and hangs. */
function leftSentinels({ run, failure, hit }: Evidence): SuspectedCause[] {
  const tracedConnections = run.connections.filter(({ isOnSentinel }) => isOnSentinel);
  const isGone = tracedConnections.every(({ closed }) => closed !== null);
  const last = tracedConnections.findLast(({ waitedIn }) => waitedIn !== null);
  if (failure.source !== 'hang' || !run.hadTimeToReconnect || !isGone || last?.closed?.by !== 'node')
    return [];
  if (
    tracedConnections.some(
      ({ openedAt, closed }) => openedAt >= (last.closed?.at ?? 0) && closed?.by === 'client',
    )
  )
    return [];
  const title = `The client did not reconnect to any Sentinel after they were back from a fault at ${hit.text}`;
  return [suspectedCause('no-reconnect', hit, title, REMEDIES.everySentinel, 'Sentinel')];
}

function outlasted(evidence: Evidence): SuspectedCause[] {
  const hasGivenUp = isClientError(evidence, GAVE_UP) || isClientError(evidence, TIMED_OUT);
  const isCalled = evidence.failure.source === 'action' && !isClientError(evidence, CONNECTION_ERROR);
  return isOutage(evidence) && isCalled && hasGivenUp ? [outageOf(evidence)] : [];
}

function outageOf(evidence: Evidence): SuspectedCause {
  const { last, hit } = evidence;
  const when = /^node-/.test(last.fault.kind) ? 'while its node was down' : 'during an outage';
  const title = `${hit.text} failed ${when}, and the error reached the caller`;
  return withExperiment(
    // To test whether the downtime is the cause, rerun with a fault that has no downtime. If the outage
    // replaced the primary, the rerun must replace it too. Otherwise the rerun would pass even with a client
    // that never finds the new primary.
    hasLostPrimary(evidence)
      ? rerunWithMilderFault(last, 'failover', 'the primary is replaced at once', 'demoted')
      : rerunWithMilderFault(last, 'lost-request', 'the client can reconnect at once'),
    suspectedCause('outage', hit, title, REMEDIES.retryLonger, ''),
  );
}

function errorReachedCaller(evidence: Evidence): SuspectedCause[] {
  const isOfClient = [CONNECTION_ERROR, GAVE_UP, TIMED_OUT].some((words) => isClientError(evidence, words));
  if (evidence.failure.source !== 'action' || !isOfClient) return [];
  const unanswered = unansweredIn(evidence);
  if (unanswered === undefined && connectionsClosedByFaults(evidence).closed.length === 0) return [];
  return [connectionErrorAt(unanswered ?? evidence.hit)];
}

function connectionErrorAt(subject: TracedCommand): SuspectedCause {
  const title = `The connection closed at ${subject.text}, and the error reached the caller`;
  return suspectedCause('connection-error', subject, title, REMEDIES.retryUnanswered, '');
}

function unansweredIn({ history, hit }: Evidence): TracedCommand | undefined {
  return [hit, ...history.sent.toReversed()].find(
    (one) => one.lost !== null && !isAnsweredLater(history, one),
  );
}

function isAnsweredLater(history: CommandHistory, one: TracedCommand): boolean {
  return history.attemptsAfter(one).some((retry) => wasExecuted(retry) && retry.lost === null);
}

function hasThrown({ failure, last }: Evidence): boolean {
  return failure.source !== 'hang' && !isAssertion(failure.error) && last.fault.kind !== 'app-crash';
}

function unansweredCallIn(evidence: Evidence): TracedCommand | undefined {
  const one = unansweredIn(evidence);
  return one?.isPassive || one?.role === 'housekeeping' ? undefined : one;
}

/**
 * Detects that the application threw its own error, or that a program ended, while a command had no reply.
 * The error does not name the cause, so it is inferred from the trace.
 */
export function findAbandonedCommands(evidence: Evidence): SuspectedCause[] {
  const { history, failure, hit } = evidence;
  if (!hasThrown(evidence)) return [];
  if (hit.isLate && (hit.isAbandoned || hit.lost !== null) && !isAnsweredLater(history, hit))
    return [asWeakSuspect(timeoutOf(evidence))];
  const unanswered = unansweredCallIn(evidence);
  return unanswered !== undefined && failure.source === 'action'
    ? [asWeakSuspect(connectionErrorAt(unanswered))]
    : [];
}

export function findAbandonedInOutage(evidence: Evidence): SuspectedCause[] {
  const applies = hasThrown(evidence) && isOutage(evidence) && unansweredCallIn(evidence) !== undefined;
  return applies ? [{ ...outageOf(evidence), weight: 'needs proof' }] : [];
}
