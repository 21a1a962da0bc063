/**
 * Diagnosis rules about what happened to the data: a write or a message was lost, a key was gone, a command
 * never ran.
 */

import { countWithNoun } from '../../base/words.js';
import { isAssertion } from '../failure-id.js';
import { canMissWrite } from '../lagging-reads.js';
import {
  commandHitByFault,
  commandSignatureOf,
  type ExecutedCall,
  isTracedCommand,
  keyPatternOf,
  sharesKey,
  type TracedCommand,
} from '../trace.js';
import { patternsMatchingKey } from '../undeclared-keys.js';
import {
  abandonedBlockingCommand,
  connectionsClosedByFaults,
  isSilentConnectionKept,
  suspectErrorReply,
} from './client-rules.js';
import {
  asWeakSuspect,
  type Evidence,
  hasTimedOutInRealTime,
  type SuspectedCause,
  suspectedCause,
  withExperiment,
  withFallbackExperiment,
} from './evidence.js';
import {
  rerunDeliveringMessage,
  rerunKeepingBlockedClient,
  rerunKeepingScripts,
  rerunWithAbortedExec,
  rerunWithoutEffect,
  rerunWithoutFault,
  rerunWithoutOldPrimary,
} from './experiments.js';
import { hasChangedDatabase } from './first-difference.js';
import { type CommandHistory, wasExecuted } from './history.js';
import { findMissingKeys } from './missing-keys.js';
import { REMEDIES } from './remedies.js';
import { isRefused } from './retries.js';
import { consumingCallOf, findCommandsRunTwice, findLostResults, suspectLostResult } from './retry-rules.js';

/** Matches a keyspace notification channel in the text of a subscription or a message. */
const NOTIFICATIONS = / __(?:sub)?key/;

type Rule = (evidence: Evidence) => SuspectedCause[];

/** The rules about data, the most specific first. The order decides if several blame the same command. */
export const DATA_RULES: readonly Rule[] = [
  lostWrites,
  staleReads,
  lostMessages,
  skippedEntries,
  findLostResults,
  findCommandsRunTwice,
  movedKeys,
  lostWatches,
  splitTransactions,
  lostFunctions,
  findMissingKeys,
  interrupted,
  (evidence) => abandonedWaits(evidence).flatMap((one) => withFalseStart(evidence, one)),
  (evidence) =>
    unanswered(evidence)
      .flatMap((one) => withFalseStart(evidence, one))
      .map(asWeakSuspect),
  finalErrors,
  caughtErrors,
];

function lostWrites({ run, history }: Evidence): SuspectedCause[] {
  const during = history.sent.filter(({ phase, wrote }) => phase === 'during' && wrote);
  const lastWrites = new Map(
    during.filter((one) => !one.isOnOldPrimary).map((one) => [one.fingerprint, one]),
  );
  const waiting = new Set(
    history.sent.filter(({ name }) => name.startsWith('WAIT')).map((one) => one.connection),
  );
  const isKept = (one: TracedCommand): boolean =>
    one.lost !== null ||
    (waiting.has(one.connection) &&
      history.positionOf(lastWrites.get(one.fingerprint) ?? one) > history.positionOf(one));
  const dropped = during.filter((one) => one.isOnOldPrimary && !isKept(one));
  const unreplicated = run.triggered
    .filter(({ fault, tracedCommand }) => fault.kind === 'lost-write' && !isKept(tracedCommand))
    .map(({ tracedCommand }) => commandHitByFault(run, tracedCommand));
  const what = dropped.length === 1 ? 'was' : `and ${countWithNoun(dropped.length - 1, 'more write')} were`;
  return [
    ...dropped.map((one) =>
      withFallbackExperiment(
        rerunWithoutOldPrimary(run),
        suspectedCause(
          'lost-write',
          one,
          `${one.text} ${what} acknowledged by the old primary and then lost`,
          REMEDIES.waitForAll,
        ),
      ),
    ),
    ...unreplicated.map((one) =>
      withExperiment(
        { removals: [{ kind: 'lost-write' }], condition: 'that write is replicated before the crash' },
        suspectedCause('lost-write', one, `${one.text} was acknowledged and then lost`, REMEDIES.wait),
      ),
    ),
  ];
}

function staleReads({ run, history }: Evidence): SuspectedCause[] {
  const found: SuspectedCause[] = [];
  const isUsual = (read: TracedCommand): boolean => history.counterpartOf(read)?.reply === read.reply;
  for (const { fault, tracedCommand } of run.triggered) {
    if (fault.kind !== 'stale-read') continue;
    const write = commandHitByFault(run, tracedCommand);
    const read = history.sent
      .slice(history.sent.indexOf(write))
      .find((one) => canMissWrite(one, write, fault));
    if (read !== undefined && !isUsual(read))
      found.push(
        withFallbackExperiment(
          rerunWithoutFault(fault, 'the replicas do not fall behind'),
          suspectedCause(
            'stale-read',
            read,
            `${read.text} on a replica did not see ${write.text}`,
            REMEDIES.readFromMaster,
          ),
        ),
      );
  }
  const start = history.positionOf(commandHitByFault(run, run.triggered[0]?.tracedCommand as TracedCommand));
  const writes = new Map<string, TracedCommand>();
  for (const one of history.effective.filter((other) => history.positionOf(other) >= start)) {
    if (!one.isOnOldPrimary && one.wrote) for (const key of one.keys) writes.set(key, one);
    const missed =
      one.isOnOldPrimary && !one.wrote ? one.keys.map((key) => writes.get(key)).find(Boolean) : undefined;
    if (missed !== undefined && !isUsual(one))
      found.push(
        withFallbackExperiment(
          rerunWithoutOldPrimary(run),
          suspectedCause(
            'stale-read',
            one,
            `${one.text} on the old primary did not see ${missed.text}`,
            REMEDIES.leaveOldPrimary,
          ),
        ),
      );
  }
  return found;
}

/** Whether the command has changed a key whose keyspace notifications the subscription gets. */
function mayNotify(one: TracedCommand, subscription: TracedCommand): boolean {
  const isNotified = (key: string): boolean => patternsMatchingKey(subscription, one, key).length > 0;
  return (
    NOTIFICATIONS.test(subscription.text) &&
    one.calls.some(({ keys, hasChanged }) => hasChanged && keys.some(isNotified))
  );
}

function lostMessages(evidence: Evidence): SuspectedCause[] {
  const { history } = evidence;
  const found = history.sent
    .filter(({ role, lost, isOnSentinel }) => role === 'push' && lost !== null && !isOnSentinel)
    .map((push) => {
      const remedy = push.name === 'INVALIDATE' ? REMEDIES.emptyCache : REMEDIES.useStream;
      return suspectedCause(
        'lost-message',
        push,
        `The ${push.text} was lost with its connection`,
        remedy,
        keyPatternOf(push),
      );
    });
  for (const tracedConnection of connectionsClosedByFaults(evidence).closed) {
    const { waitedIn, closed } = tracedConnection;
    if (
      !waitedIn?.name.endsWith('SUBSCRIBE') ||
      abandonedBlockingCommand(evidence, tracedConnection) !== null
    )
      continue;
    // Whether the subscriber may have reconnected. This becomes true at a new subscription to a different
    // channel, which any client could have sent. From then on, a lost message is blamed only if the scenario
    // passes in a rerun that delivers the message.
    let mayBeBack = false;
    const propose = (one: SuspectedCause): void => {
      const experiment = rerunDeliveringMessage(one.subject, waitedIn.keys[0]);
      found.push(mayBeBack ? { ...one, experiment, weight: 'needs proof' } : one);
    };
    for (const one of history.sent.filter((other) => history.positionOf(other) >= (closed?.at ?? 0))) {
      if (one.name === waitedIn.name && wasExecuted(one)) {
        if (evidence.asReleased || one.keys[0] === waitedIn.keys[0]) break;
        mayBeBack = true;
      }
      const channel = one.calls.find(({ name }) => name.endsWith('PUBLISH'))?.keys[0];
      const first = history.earlier.get(one);
      if (first !== undefined && wasExecuted(first)) continue;
      const title = `${one.text} ran while a subscriber was disconnected`;
      if (!evidence.asReleased && mayNotify(one, waitedIn)) {
        const usual = history.baseline?.sent.find(
          ({ role, text }) => role === 'push' && NOTIFICATIONS.test(text),
        );
        const missed = suspectedCause(
          'lost-message',
          one,
          title,
          REMEDIES.useStream,
          keyPatternOf(usual ?? waitedIn),
        );
        propose({ ...missed, weight: 'needs proof' });
      }
      if (channel === undefined) continue;
      // A PUBLISH to a channel other than the subscriber's first one counts as missed only if its receiver
      // count differs from the run without faults. The subscriber may have patterns or further channels.
      if (channel !== waitedIn.keys[0] && (history.counterpartOf(one)?.reply ?? one.reply) === one.reply)
        continue;
      propose(
        suspectedCause('lost-message', one, title, REMEDIES.useStream, keyPatternOf({ keys: [channel] })),
      );
    }
  }
  return found.map((one) => withExperiment(one.experiment ?? rerunDeliveringMessage(one.subject), one));
}

/** Detects a stream entry that was added between an XREAD with `$` that got no answer and the next one. */
function skippedEntries({ history: { sent }, last, asReleased }: Evidence): SuspectedCause[] {
  if (asReleased) return [];
  return sent.flatMap((read, index) => {
    if (read.lost === null || !/^XREAD .* \$(?: |$)/.test(read.text)) return [];
    const later = sent.slice(index + 1);
    const next = later.findIndex(({ fingerprint }) => fingerprint === read.fingerprint);
    const adds = ({ name, keys: [key = ''], hasChanged }: ExecutedCall): boolean =>
      name === 'XADD' && hasChanged && read.keys.includes(key);
    if (next < 0 || !later.slice(0, next).some(({ calls }) => calls.some(adds))) return [];
    const title = `${read.text} was sent again, and skipped an entry that had been added meanwhile`;
    return asWeakSuspect(
      withFallbackExperiment(
        rerunKeepingBlockedClient(last, read),
        suspectedCause('lost-message', read, title, REMEDIES.readFromLastId, keyPatternOf(read)),
      ),
    );
  });
}

const ENDS_WATCH = /^(?:EXEC|UNWATCH|DISCARD)$/;

/** Whether a WATCH guards this transaction in the run without faults. */
function isUsuallyWatched(history: CommandHistory, exec: TracedCommand): boolean {
  const usual = history.counterpartOf(exec);
  const own = history.baseline?.sent.filter(({ connection }) => connection === usual?.connection) ?? [];
  const before = usual === undefined ? [] : own.slice(0, own.indexOf(usual));
  return before.findLast(({ name }) => name === 'WATCH' || ENDS_WATCH.test(name))?.name === 'WATCH';
}

function lostWatches({ history, asReleased }: Evidence): SuspectedCause[] {
  const found: SuspectedCause[] = [];
  const watching = new Map<number, TracedCommand[]>();
  /**
   * For each connection that two transactions share, the WATCH of the second one, which the EXEC of the first
   * has cancelled.
   */
  const ended = new Map<number, TracedCommand>();
  const lastEnds = new Map(
    history.sent
      .filter(({ name }) => ENDS_WATCH.test(name))
      .map((one) => [history.clientOf(one), history.positionOf(one)]),
  );
  /**
   * Whether `client` sent this EXEC or an earlier attempt of it. After a redirect, the last attempt comes on
   * another connection, which looks like another client.
   */
  const hasSent = (client: number, exec: TracedCommand): boolean => {
    for (let one: TracedCommand | undefined = exec; one !== undefined; one = history.earlier.get(one))
      if (history.clientOf(one) === client) return true;
    return false;
  };
  /**
   * Whether `watch` may belong to the transaction of `exec`. It does not if it comes from another client that
   * later ends its own WATCH.
   */
  const mayGuard = (watch: TracedCommand, exec: TracedCommand): boolean =>
    asReleased ||
    hasSent(history.clientOf(watch), exec) ||
    (lastEnds.get(history.clientOf(watch)) ?? -1) < history.positionOf(watch);
  for (const one of history.sent) {
    if (one.lost !== null || one.errorCode !== null) continue;
    const own = watching.get(one.connection) ?? [];
    if (one.name === 'WATCH') watching.set(one.connection, [...own.slice(-8), one]);
    if (!ENDS_WATCH.test(one.name)) continue;
    const shared = ended.get(one.connection);
    const second = own.find((watch, index) => own.slice(0, index).some((other) => sharesKey(watch, other)));
    ended.delete(one.connection);
    if (second !== undefined) ended.set(one.connection, second);
    if (watching.delete(one.connection) || !one.wrote) continue;
    const open = [...watching.values()].flat().filter((watch) => sharesKey(watch, one));
    const title = `${one.text} ran on another connection than its WATCH`;
    const moved = suspectedCause('lost-watch', one, title, REMEDIES.watchAgain);
    if (shared !== undefined && sharesKey(shared, one))
      found.push(
        suspectedCause(
          'lost-watch',
          one,
          `${one.text} ran after another transaction had ended its WATCH`,
          REMEDIES.watchAlone,
        ),
      );
    else if (open.some((watch) => mayGuard(watch, one))) found.push(moved);
    // A WATCH that seems to be another client's is only weak evidence of a lost WATCH. It still counts,
    // because clients that reconnect together and send the same commands can be mistaken for each other.
    else if (open.length > 0 && isUsuallyWatched(history, one)) found.push(asWeakSuspect(moved));
  }
  return found.map((one) => withFallbackExperiment(rerunWithAbortedExec(one.subject), one));
}

/** Detects that the application crashed with a part of its work done. */
function interrupted({ history, last, hit, asReleased }: Evidence): SuspectedCause[] {
  if (last.fault.kind !== 'app-crash') return [];
  const isAfter = last.fault.stage === 'after';
  const next = isAfter ? 'it could use the reply' : hit.text;
  const writes = history.effective.filter((one) => one.wrote || (isAfter && one === hit));
  const taken = writes.flatMap((one, index) => {
    const take = consumingCallOf(one, asReleased);
    return take === undefined
      ? []
      : suspectLostResult(
          one,
          take,
          `${one.text} took data, and the application crashed before ${isAfter ? 'it was processed' : next}`,
          writes.slice(index + 1),
        );
  });
  const done = writes.at(-1);
  if (done === undefined) return [];
  const title = `The application crashed after ${done.text}, and before ${next}`;
  // The crash has prevented a write if it came just before one, or if the run without faults has more writes.
  const isWriteMissing =
    (hit.mayWrite && !isAfter) ||
    (history.baseline?.effective.filter(({ wrote }) => wrote).length ?? 0) > writes.length;
  if (!isWriteMissing && !isAfter) return taken;
  const experiment = rerunWithoutEffect(writes, 'the writes before the crash have no effect');
  // The advice depends on whether the application crashed before or after the targeted command. The advice
  // for "after" need not cover a missing write: the run that crashes just before that write reports it.
  const remedy = isAfter ? REMEDIES.workFirst : REMEDIES.oneStep;
  return [...taken, withExperiment(experiment, suspectedCause('partial-update', done, title, remedy, ''))];
}

/** Detects a client that reconnected, but did not repeat its blocking command or subscription. */
function abandonedWaits(evidence: Evidence): SuspectedCause[] {
  const { closed, missing } = connectionsClosedByFaults(evidence);
  if (missing > 0 && !evidence.run.hadTimeToReconnect) return [];
  return closed.flatMap((tracedConnection) => {
    const wait = abandonedBlockingCommand(evidence, tracedConnection);
    if (wait === null) return [];
    const subject =
      evidence.history.sent.findLast((one) => one.connection === wait.connection && one.name === wait.name) ??
      wait;
    const title = `The connection closed, and ${wait.text} was not sent again`;
    return withFallbackExperiment(
      rerunKeepingBlockedClient(evidence.last, wait),
      suspectedCause(
        'connection-error',
        subject,
        title,
        REMEDIES.waitAgain,
        `${wait.name} ${keyPatternOf(wait)}`,
      ),
    );
  });
}

/**
 * Proposes an additional cause for a command that the client dropped: the client reconnected, but the new
 * connection was closed too before any command ran on it. All commands that were dropped in this way are
 * reported as one finding.
 */
function withFalseStart({ run, history }: Evidence, dropped: SuspectedCause): SuspectedCause[] {
  const { subject } = dropped;
  const since =
    run.connections.find(({ number }) => number === subject.connection)?.closed?.at ??
    Number.POSITIVE_INFINITY;
  const used = new Set(history.sent.filter(wasExecuted).map(({ connection }) => connection));
  const hasFalseStart = run.connections.some(
    ({ number, openedAt, closed, isOnSentinel }) =>
      openedAt >= since &&
      number !== subject.connection &&
      closed?.by === 'node' &&
      !isOnSentinel &&
      !used.has(number),
  );
  if (!hasFalseStart) return [dropped];
  const title = `${subject.text} was dropped when the next connection also closed`;
  return [
    withFallbackExperiment(
      dropped.lastResort,
      suspectedCause('connection-error', subject, title, REMEDIES.keepUntilAnswered, 'false start'),
    ),
    dropped,
  ];
}

/**
 * The last attempt of each command, from the first fault on. Earlier errors are a normal part of the
 * scenario.
 */
function lastAttempts({ run, history, asReleased }: Evidence): TracedCommand[] {
  const start = history.positionOf(commandHitByFault(run, run.triggered[0]?.tracedCommand as TracedCommand));
  // Include commands that got UNBLOCKED, which a fault can cause although they were sent before it.
  const isUnblocked = (one: TracedCommand): boolean => !asReleased && one.errorCode === 'UNBLOCKED';
  const attempts = history.sent.filter(
    (one) =>
      one.phase === 'during' &&
      one.id !== null &&
      (history.positionOf(one) >= start || isUnblocked(one)) &&
      !history.retries.has(one),
  );
  return [...new Map(attempts.map((one) => [one.fingerprint, one])).values()];
}

/**
 * Detects a script that failed midway at an undeclared key that has migrated. A node redirects a script only
 * for the keys that it declares.
 */
function movedKeys({ run, history }: Evidence): SuspectedCause[] {
  if (!run.triggered.some(({ fault }) => fault.kind === 'migration' && fault.stage === 'unnamed')) return [];
  return history.sent
    .filter(({ reply }) => reply?.includes('access a non local key'))
    .map((one) =>
      suspectedCause(
        'error-reply',
        one,
        `${one.text} used an undeclared key that had moved`,
        REMEDIES.declareKeys,
      ),
    );
}

/**
 * Detects a client that lost its MULTI with the connection, and sent the rest of the transaction without it.
 */
function splitTransactions({ run, history }: Evidence): SuspectedCause[] {
  return run.triggered.flatMap(({ fault, tracedCommand: multi }) => {
    if (fault.nthQueued === undefined) return [];
    const lost = run.entries
      .filter(isTracedCommand)
      .find((one) => one.connection === multi.connection && one.lost !== null);
    const again = history.effective.find(
      (one) => one.fingerprint === lost?.fingerprint && history.positionOf(one) > history.positionOf(lost),
    );
    if (again === undefined) return [];
    const title = `${again.text} was sent again without its MULTI`;
    return suspectedCause('connection-error', again, title, REMEDIES.pipelineTransaction, 'without MULTI');
  });
}

function lostFunctions({ run, history, clientText, asReleased }: Evidence): SuspectedCause[] {
  const missing = 'ERR Function not found';
  const hasRestarted = run.triggered.some(({ fault }) => fault.kind === 'empty-restart');
  if (asReleased || !hasRestarted || !clientText.includes(missing)) return [];
  return history.sent
    .filter(({ reply }) => reply === missing)
    .map((one) =>
      suspectedCause(
        'lost-data',
        one,
        `${one.text} found no function after a restart`,
        REMEDIES.loadFunctions,
        'function',
      ),
    );
}

function finalErrors(evidence: Evidence): SuspectedCause[] {
  // Do not blame error replies if the run timed out in real time, because the client may just be retrying
  // slowly. In virtual time its backoff would have been skipped.
  if (hasTimedOutInRealTime(evidence) && (evidence.asReleased || !evidence.failure.hasHeldClock)) return [];
  const usual = new Set(
    evidence.history.baseline?.sent.filter(isRefused).map(({ fingerprint }) => fingerprint),
  );
  return lastAttempts(evidence)
    .filter((one) => isRefused(one) && one.lost === null && !usual.has(one.fingerprint))
    .map((one) => asWeakSuspect(suspectErrorReply(evidence.run, one)))
    .map((one) =>
      one.cause === 'missing-script' ? withExperiment(rerunKeepingScripts(evidence.history), one) : one,
    );
}

/** Detects a script that caught the OOM error of a write, and went on or returned something else. */
function caughtErrors({ run, asReleased }: Evidence): SuspectedCause[] {
  if (asReleased) return [];
  return run.triggered
    .filter(({ hasRefused }) => hasRefused)
    .map(({ tracedCommand }) => commandHitByFault(run, tracedCommand))
    .filter((one) => !isRefused(one))
    .map((one) =>
      asWeakSuspect(
        suspectedCause(
          'error-reply',
          one,
          `A write inside ${one.text} failed with OOM`,
          REMEDIES.checkPcall,
          'OOM',
        ),
      ),
    );
}

/**
 * Detects NOSCRIPT errors without a retry. They can come long after the fault, and the application can
 * swallow them.
 */
export function findMissingScripts({ run, history }: Evidence): SuspectedCause[] {
  const lacksScript = ({ errorCode, phase }: TracedCommand): boolean =>
    errorCode === 'NOSCRIPT' && phase !== 'before';
  const usual = new Set(history.baseline?.sent.filter(lacksScript).map(({ script }) => script));
  const refused = history.sent.find(
    (one) => lacksScript(one) && !usual.has(one.script) && !history.retries.has(one),
  );
  if (refused !== undefined)
    return [withExperiment(rerunKeepingScripts(history), suspectErrorReply(run, refused))];
  const usualExecs = new Set(
    history.baseline?.sent.filter((one) => one.hasMissedScript).map(commandSignatureOf),
  );
  const exec = history.sent.find(
    (one) => one.hasMissedScript && one.phase !== 'before' && !usualExecs.has(commandSignatureOf(one)),
  );
  if (exec === undefined) return [];
  const title = `A script in ${exec.text} failed with NOSCRIPT`;
  return [
    withExperiment(
      rerunKeepingScripts(history),
      suspectedCause('missing-script', exec, title, REMEDIES.sendScriptInMulti, 'NOSCRIPT in EXEC'),
    ),
  ];
}

/**
 * Whether an assertion failed before this command's client could reconnect and retry, while other connections
 * went on.
 */
function isCutShort(evidence: Evidence, one: TracedCommand): boolean {
  const { run, history, failure, asReleased } = evidence;
  if (asReleased || !isAssertion(failure.error) || run.hadTimeToReconnect) return false;
  const goesOn = (other: TracedCommand): boolean =>
    other.connection !== one.connection && history.positionOf(other) > history.positionOf(one);
  const hasReconnected = run.connections.some(({ openedAt }) => openedAt > history.positionOf(one));
  return !hasReconnected && history.effective.some(goesOn);
}

function unanswered(evidence: Evidence): SuspectedCause[] {
  const { failure, last } = evidence;
  if (last.fault.kind === 'app-crash') return [];
  // Do not blame an unanswered command if a client has reconnected to the wrong database. That is the
  // likelier cause, and this untestable guess must not hide it.
  if (failure.source !== 'hang' && hasChangedDatabase(evidence)) return [];
  return lastAttempts(evidence)
    .filter(
      ({ lost, role, isPassive, isOnSentinel }) =>
        lost !== null && role !== 'housekeeping' && !isPassive && !isOnSentinel,
    )
    .filter((one) => evidence.asReleased || !isSilentConnectionKept(evidence.run, one))
    .map((one) => {
      if (failure.source === 'hang')
        return suspectedCause(
          'hang',
          one,
          `The scenario hung after a connection closed at ${one.text}`,
          REMEDIES.commandTimeout,
          'unanswered',
        );
      if (isCutShort(evidence, one))
        return suspectedCause(
          'connection-error',
          one,
          `The scenario failed before the client of ${one.text} had reconnected`,
          `${REMEDIES.awaitAllTasks} ${REMEDIES.retryUnanswered}`,
          'unanswered',
        );
      const title =
        one.lost === 'request'
          ? `${one.text} never ran and was not sent again`
          : `${one.text} ran, but the client did not get its reply`;
      return suspectedCause(
        'connection-error',
        one,
        title,
        REMEDIES.retryUnanswered,
        evidence.asReleased ? undefined : 'unanswered',
      );
    });
}
