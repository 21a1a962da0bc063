/**
 * Diagnosis rules about what happened to the data: a write or a message was lost, a key was gone, a command
 * never ran.
 */

import { counted } from '../../../base/words.js';
import { isAssertion } from '../failure-id.js';
import { canMiss } from '../lagging-reads.js';
import {
  type Call,
  type Exchange,
  isExchange,
  keyPatternOf,
  sharesKey,
  signatureOf,
  subjectOf,
} from '../trace.js';
import { patternsFor } from '../unnamed-keys.js';
import { abandonedWaitOf, closedByFaults, errorReply, isKeptSilent } from './client-rules.js';
import {
  checkedBy,
  type Difference,
  difference,
  type Evidence,
  isUnfinished,
  testedBy,
  weak,
} from './evidence.js';
import {
  withAbort,
  withMessage,
  withoutEffect,
  withoutFault,
  withoutOldPrimary,
  withScripts,
  withWait,
} from './experiments.js';
import { hasChangedDatabase } from './first-difference.js';
import { type History, hasRun } from './history.js';
import { missingKeys } from './missing-keys.js';
import { REMEDIES } from './remedies.js';
import { lostResult, lostResults, ranTwice, takeOf } from './repeat-rules.js';
import { isRefused } from './retries.js';

/** Matches a keyspace notification channel in the text of a subscription or a message. */
const NOTIFICATIONS = / __(?:sub)?key/;

type Rule = (evidence: Evidence) => Difference[];

/** The rules about data, the most specific first. The order decides if several blame the same command. */
export const DATA_RULES: readonly Rule[] = [
  lostWrites,
  staleReads,
  lostMessages,
  skippedEntries,
  lostResults,
  ranTwice,
  movedKeys,
  lostWatches,
  splitTransactions,
  lostFunctions,
  missingKeys,
  interrupted,
  (evidence) => abandonedWaits(evidence).flatMap((one) => withFalseStart(evidence, one)),
  (evidence) =>
    unanswered(evidence)
      .flatMap((one) => withFalseStart(evidence, one))
      .map(weak),
  finalErrors,
  caughtErrors,
];

function lostWrites({ run, history }: Evidence): Difference[] {
  const during = history.sent.filter(({ phase, wrote }) => phase === 'during' && wrote);
  const lastWrites = new Map(
    during.filter((one) => !one.isOnOldPrimary).map((one) => [one.fingerprint, one]),
  );
  const waiting = new Set(
    history.sent.filter(({ name }) => name.startsWith('WAIT')).map((one) => one.connection),
  );
  const isKept = (one: Exchange): boolean =>
    one.lost !== null ||
    (waiting.has(one.connection) &&
      history.positionOf(lastWrites.get(one.fingerprint) ?? one) > history.positionOf(one));
  const dropped = during.filter((one) => one.isOnOldPrimary && !isKept(one));
  const unreplicated = run.triggered
    .filter(({ fault, exchange }) => fault.kind === 'lost-write' && !isKept(exchange))
    .map(({ exchange }) => subjectOf(run, exchange));
  const what = dropped.length === 1 ? 'was' : `and ${counted(dropped.length - 1, 'more write')} were`;
  return [
    ...dropped.map((one) =>
      checkedBy(
        withoutOldPrimary(run),
        difference(
          'lost-write',
          one,
          `${one.text} ${what} acknowledged by the old primary and then lost`,
          REMEDIES.waitForAll,
        ),
      ),
    ),
    ...unreplicated.map((one) =>
      testedBy(
        { removals: [{ kind: 'lost-write' }], condition: 'that write is replicated before the crash' },
        difference('lost-write', one, `${one.text} was acknowledged and then lost`, REMEDIES.wait),
      ),
    ),
  ];
}

function staleReads({ run, history }: Evidence): Difference[] {
  const found: Difference[] = [];
  const isUsual = (read: Exchange): boolean => history.counterpartOf(read)?.reply === read.reply;
  for (const { fault, exchange } of run.triggered) {
    if (fault.kind !== 'stale-read') continue;
    const write = subjectOf(run, exchange);
    const read = history.sent.slice(history.sent.indexOf(write)).find((one) => canMiss(one, write, fault));
    if (read !== undefined && !isUsual(read))
      found.push(
        checkedBy(
          withoutFault(fault, 'the replicas do not fall behind'),
          difference(
            'stale-read',
            read,
            `${read.text} on a replica did not see ${write.text}`,
            REMEDIES.readFromMaster,
          ),
        ),
      );
  }
  const start = history.positionOf(subjectOf(run, run.triggered[0]?.exchange as Exchange));
  const writes = new Map<string, Exchange>();
  for (const one of history.effective.filter((other) => history.positionOf(other) >= start)) {
    if (!one.isOnOldPrimary && one.wrote) for (const key of one.keys) writes.set(key, one);
    const missed =
      one.isOnOldPrimary && !one.wrote ? one.keys.map((key) => writes.get(key)).find(Boolean) : undefined;
    if (missed !== undefined && !isUsual(one))
      found.push(
        checkedBy(
          withoutOldPrimary(run),
          difference(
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
function mayNotify(one: Exchange, subscription: Exchange): boolean {
  const isNotified = (key: string): boolean => patternsFor(subscription, one, key).length > 0;
  return (
    NOTIFICATIONS.test(subscription.text) &&
    one.calls.some(({ keys, hasChanged }) => hasChanged && keys.some(isNotified))
  );
}

function lostMessages(evidence: Evidence): Difference[] {
  const { history } = evidence;
  const found = history.sent
    .filter(({ role, lost, isOnSentinel }) => role === 'push' && lost !== null && !isOnSentinel)
    .map((push) => {
      const remedy = push.name === 'INVALIDATE' ? REMEDIES.emptyCache : REMEDIES.useStream;
      return difference(
        'lost-message',
        push,
        `The ${push.text} was lost with its connection`,
        remedy,
        keyPatternOf(push),
      );
    });
  for (const life of closedByFaults(evidence).closed) {
    const { waitedIn, closed } = life;
    if (!waitedIn?.name.endsWith('SUBSCRIBE') || abandonedWaitOf(evidence, life) !== null) continue;
    // Whether the subscriber may have reconnected. This becomes true at a new subscription to a different
    // channel, which any client could have sent. From then on, a lost message is blamed only if the scenario
    // passes in a rerun that delivers the message.
    let mayBeBack = false;
    const propose = (one: Difference): void => {
      const experiment = withMessage(one.subject, waitedIn.keys[0]);
      found.push(mayBeBack ? { ...one, experiment, weight: 'needs proof' } : one);
    };
    for (const one of history.sent.filter((other) => history.positionOf(other) >= (closed?.at ?? 0))) {
      if (one.name === waitedIn.name && hasRun(one)) {
        if (evidence.asReleased || one.keys[0] === waitedIn.keys[0]) break;
        mayBeBack = true;
      }
      const channel = one.calls.find(({ name }) => name.endsWith('PUBLISH'))?.keys[0];
      const first = history.earlier.get(one);
      if (first !== undefined && hasRun(first)) continue;
      const title = `${one.text} ran while a subscriber was disconnected`;
      if (!evidence.asReleased && mayNotify(one, waitedIn)) {
        const usual = history.baseline?.sent.find(
          ({ role, text }) => role === 'push' && NOTIFICATIONS.test(text),
        );
        const missed = difference(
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
      propose(difference('lost-message', one, title, REMEDIES.useStream, keyPatternOf({ keys: [channel] })));
    }
  }
  return found.map((one) => testedBy(one.experiment ?? withMessage(one.subject), one));
}

/** Detects a stream entry that was added between an XREAD with `$` that got no answer and the next one. */
function skippedEntries({ history: { sent }, last, asReleased }: Evidence): Difference[] {
  if (asReleased) return [];
  return sent.flatMap((read, index) => {
    if (read.lost === null || !/^XREAD .* \$(?: |$)/.test(read.text)) return [];
    const later = sent.slice(index + 1);
    const next = later.findIndex(({ fingerprint }) => fingerprint === read.fingerprint);
    const adds = ({ name, keys: [key = ''], hasChanged }: Call): boolean =>
      name === 'XADD' && hasChanged && read.keys.includes(key);
    if (next < 0 || !later.slice(0, next).some(({ calls }) => calls.some(adds))) return [];
    const title = `${read.text} was sent again, and skipped an entry that had been added meanwhile`;
    return weak(
      checkedBy(
        withWait(last, read),
        difference('lost-message', read, title, REMEDIES.readFromLastId, keyPatternOf(read)),
      ),
    );
  });
}

const ENDS_WATCH = /^(?:EXEC|UNWATCH|DISCARD)$/;

/** Whether a WATCH guards this transaction in the run without faults. */
function isUsuallyWatched(history: History, exec: Exchange): boolean {
  const usual = history.counterpartOf(exec);
  const own = history.baseline?.sent.filter(({ connection }) => connection === usual?.connection) ?? [];
  const before = usual === undefined ? [] : own.slice(0, own.indexOf(usual));
  return before.findLast(({ name }) => name === 'WATCH' || ENDS_WATCH.test(name))?.name === 'WATCH';
}

function lostWatches({ history, asReleased }: Evidence): Difference[] {
  const found: Difference[] = [];
  const watching = new Map<number, Exchange[]>();
  /**
   * For each connection that two transactions share, the WATCH of the second one, which the EXEC of the first
   * has cancelled.
   */
  const ended = new Map<number, Exchange>();
  const lastEnds = new Map(
    history.sent
      .filter(({ name }) => ENDS_WATCH.test(name))
      .map((one) => [history.clientOf(one), history.positionOf(one)]),
  );
  /**
   * Whether `client` sent this EXEC or an earlier attempt of it. After a redirect, the last attempt comes on
   * another connection, which looks like another client.
   */
  const hasSent = (client: number, exec: Exchange): boolean => {
    for (let one: Exchange | undefined = exec; one !== undefined; one = history.earlier.get(one))
      if (history.clientOf(one) === client) return true;
    return false;
  };
  /**
   * Whether `watch` may belong to the transaction of `exec`. It does not if it comes from another client that
   * later ends its own WATCH.
   */
  const mayGuard = (watch: Exchange, exec: Exchange): boolean =>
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
    const moved = difference('lost-watch', one, title, REMEDIES.watchAgain);
    if (shared !== undefined && sharesKey(shared, one))
      found.push(
        difference(
          'lost-watch',
          one,
          `${one.text} ran after another transaction had ended its WATCH`,
          REMEDIES.watchAlone,
        ),
      );
    else if (open.some((watch) => mayGuard(watch, one))) found.push(moved);
    // A WATCH that seems to be another client's is only weak evidence of a lost WATCH. It still counts,
    // because clients that reconnect together and send the same commands can be mistaken for each other.
    else if (open.length > 0 && isUsuallyWatched(history, one)) found.push(weak(moved));
  }
  return found.map((one) => checkedBy(withAbort(one.subject), one));
}

/** Detects that the application crashed with a part of its work done. */
function interrupted({ history, last, hit, asReleased }: Evidence): Difference[] {
  if (last.fault.kind !== 'app-crash') return [];
  const isAfter = last.fault.stage === 'after';
  const next = isAfter ? 'it could use the reply' : hit.text;
  const writes = history.effective.filter((one) => one.wrote || (isAfter && one === hit));
  const taken = writes.flatMap((one, index) => {
    const take = takeOf(one, asReleased);
    return take === undefined
      ? []
      : lostResult(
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
  const experiment = withoutEffect(writes, 'the writes before the crash have no effect');
  // The advice depends on whether the application crashed before or after the targeted command. The advice
  // for "after" need not cover a missing write: the run that crashes just before that write reports it.
  const remedy = isAfter ? REMEDIES.workFirst : REMEDIES.oneStep;
  return [...taken, testedBy(experiment, difference('partial-update', done, title, remedy, ''))];
}

/** Detects a client that reconnected, but did not repeat its blocking command or subscription. */
function abandonedWaits(evidence: Evidence): Difference[] {
  const { closed, missing } = closedByFaults(evidence);
  if (missing > 0 && !evidence.run.hadTimeToReconnect) return [];
  return closed.flatMap((life) => {
    const wait = abandonedWaitOf(evidence, life);
    if (wait === null) return [];
    const subject =
      evidence.history.sent.findLast((one) => one.connection === wait.connection && one.name === wait.name) ??
      wait;
    const title = `The connection closed, and ${wait.text} was not sent again`;
    return checkedBy(
      withWait(evidence.last, wait),
      difference(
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
function withFalseStart({ run, history }: Evidence, dropped: Difference): Difference[] {
  const { subject } = dropped;
  const since =
    run.connections.find(({ number }) => number === subject.connection)?.closed?.at ??
    Number.POSITIVE_INFINITY;
  const used = new Set(history.sent.filter(hasRun).map(({ connection }) => connection));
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
    checkedBy(
      dropped.lastResort,
      difference('connection-error', subject, title, REMEDIES.keepUntilAnswered, 'false start'),
    ),
    dropped,
  ];
}

/**
 * The last attempt of each command, from the first fault on. Earlier errors are a normal part of the
 * scenario.
 */
function lastAttempts({ run, history, asReleased }: Evidence): Exchange[] {
  const start = history.positionOf(subjectOf(run, run.triggered[0]?.exchange as Exchange));
  // Include commands that got UNBLOCKED, which a fault can cause although they were sent before it.
  const isUnblocked = (one: Exchange): boolean => !asReleased && one.errorCode === 'UNBLOCKED';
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
function movedKeys({ run, history }: Evidence): Difference[] {
  if (!run.triggered.some(({ fault }) => fault.kind === 'migration' && fault.stage === 'unnamed')) return [];
  return history.sent
    .filter(({ reply }) => reply?.includes('access a non local key'))
    .map((one) =>
      difference(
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
function splitTransactions({ run, history }: Evidence): Difference[] {
  return run.triggered.flatMap(({ fault, exchange: multi }) => {
    if (fault.nthQueued === undefined) return [];
    const lost = run.entries
      .filter(isExchange)
      .find((one) => one.connection === multi.connection && one.lost !== null);
    const again = history.effective.find(
      (one) => one.fingerprint === lost?.fingerprint && history.positionOf(one) > history.positionOf(lost),
    );
    if (again === undefined) return [];
    const title = `${again.text} was sent again without its MULTI`;
    return difference('connection-error', again, title, REMEDIES.pipelineTransaction, 'without MULTI');
  });
}

function lostFunctions({ run, history, clientText, asReleased }: Evidence): Difference[] {
  const missing = 'ERR Function not found';
  const hasRestarted = run.triggered.some(({ fault }) => fault.kind === 'empty-restart');
  if (asReleased || !hasRestarted || !clientText.includes(missing)) return [];
  return history.sent
    .filter(({ reply }) => reply === missing)
    .map((one) =>
      difference(
        'lost-data',
        one,
        `${one.text} found no function after a restart`,
        REMEDIES.loadFunctions,
        'function',
      ),
    );
}

function finalErrors(evidence: Evidence): Difference[] {
  // Do not blame error replies if the run timed out in real time, because the client may just be retrying
  // slowly. In virtual time its backoff would have been skipped.
  if (isUnfinished(evidence) && (evidence.asReleased || !evidence.failure.hasHeldClock)) return [];
  const usual = new Set(
    evidence.history.baseline?.sent.filter(isRefused).map(({ fingerprint }) => fingerprint),
  );
  return lastAttempts(evidence)
    .filter((one) => isRefused(one) && one.lost === null && !usual.has(one.fingerprint))
    .map((one) => weak(errorReply(evidence.run, one)))
    .map((one) => (one.cause === 'missing-script' ? testedBy(withScripts(evidence.history), one) : one));
}

/** Detects a script that caught the OOM error of a write, and went on or returned something else. */
function caughtErrors({ run, asReleased }: Evidence): Difference[] {
  if (asReleased) return [];
  return run.triggered
    .filter(({ hasRefused }) => hasRefused)
    .map(({ exchange }) => subjectOf(run, exchange))
    .filter((one) => !isRefused(one))
    .map((one) =>
      weak(
        difference(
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
export function missingScripts({ run, history }: Evidence): Difference[] {
  const lacksScript = ({ errorCode, phase }: Exchange): boolean =>
    errorCode === 'NOSCRIPT' && phase !== 'before';
  const usual = new Set(history.baseline?.sent.filter(lacksScript).map(({ script }) => script));
  const refused = history.sent.find(
    (one) => lacksScript(one) && !usual.has(one.script) && !history.retries.has(one),
  );
  if (refused !== undefined) return [testedBy(withScripts(history), errorReply(run, refused))];
  const usualExecs = new Set(history.baseline?.sent.filter((one) => one.hasMissedScript).map(signatureOf));
  const exec = history.sent.find(
    (one) => one.hasMissedScript && one.phase !== 'before' && !usualExecs.has(signatureOf(one)),
  );
  if (exec === undefined) return [];
  const title = `A script in ${exec.text} failed with NOSCRIPT`;
  return [
    testedBy(
      withScripts(history),
      difference('missing-script', exec, title, REMEDIES.sendScriptInMulti, 'NOSCRIPT in EXEC'),
    ),
  ];
}

/**
 * Whether an assertion failed before this command's client could reconnect and retry, while other connections
 * went on.
 */
function isCutShort(evidence: Evidence, one: Exchange): boolean {
  const { run, history, failure, asReleased } = evidence;
  if (asReleased || !isAssertion(failure.error) || run.hadTimeToReconnect) return false;
  const goesOn = (other: Exchange): boolean =>
    other.connection !== one.connection && history.positionOf(other) > history.positionOf(one);
  const hasReconnected = run.connections.some(({ openedAt }) => openedAt > history.positionOf(one));
  return !hasReconnected && history.effective.some(goesOn);
}

function unanswered(evidence: Evidence): Difference[] {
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
    .filter((one) => evidence.asReleased || !isKeptSilent(evidence.run, one))
    .map((one) => {
      if (failure.source === 'hang')
        return difference(
          'hang',
          one,
          `The scenario hung after a connection closed at ${one.text}`,
          REMEDIES.commandTimeout,
          'unanswered',
        );
      if (isCutShort(evidence, one))
        return difference(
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
      return difference(
        'connection-error',
        one,
        title,
        REMEDIES.retryUnanswered,
        evidence.asReleased ? undefined : 'unanswered',
      );
    });
}
