/** Diagnosis rules for a command which ran without its client getting the reply. */
import type { Experiment, UndoneEffect } from '../experiment.js';
import type { CommandOutcome, ExecutedCall, TracedCommand } from '../trace.js';
import { isSilentConnectionKept } from './client-rules.js';
import {
  type Evidence,
  hasTimedOutInRealTime,
  type SuspectedCause,
  suspectedCause,
  withExperiment,
} from './evidence.js';
import { rerunWithMilderFault, rerunWithoutEffect } from './experiments.js';
import { wasExecuted } from './history.js';
import { findSwappedAccesses } from './order-rules.js';
import { REMEDIES } from './remedies.js';

/** Commands that consume the data that they return. */
const TAKES = /POP|^B?LMOVE$|^GETDEL$|^XREADGROUP$/;
/**
 * Commands that remove data. They count as consuming it in a script that has read the key and returns data.
 */
const REMOVES = /^(?:DEL|UNLINK|[LSZ]REM|HDEL|LTRIM|XDEL|ZREMRANGEBY\w+)$/;
const TAKES_FROM_LIST = /^(?:B?(?:LM?|R)POP|LREM|LTRIM)$/;
const MOVES = /^B?(?:LMOVE|RPOPLPUSH)$/;
/** Commands after which an item that was pending or in a processing list cannot be recovered. */
const FINISHES = /^(?:XACK|XACKDEL|XDEL|XDELEX|LREM|[LR]POP|DEL|UNLINK)$/;
/** Idempotent writes: running one twice in a row leaves the same data. */
const OVERWRITES = /^(?:[MH]?SET|HMSET|P?SETEX|LSET|H?P?EXPIRE(?:AT)?|GETEX|SETBIT|SETRANGE|JSON\.SET)$/;
/** FUNCTION subcommands that a node counts as a change, even if the libraries stay the same. */
const SETS_FUNCTIONS = /^FUNCTION (?:LOAD|RESTORE|FLUSH)$/;
const SETS_TTL = /^(?:H?P?EXPIRE(?:AT)?|H?PERSIST|GETEX)$/;
const READS_TTL = /^H?P?(?:TTL|EXPIRETIME)$/;
/** Matches a formatted reply that contains a string value. */
const DATA = /"|bytes>/;
/** A reply of XREADGROUP that names its streams, but has no entry. */
const NO_ENTRIES = /^(?!.*, \[\[).*, \[\]+$/;
/** How many commands before a write are searched for a read of the same pipeline. */
const LONGEST_PIPELINE = 1000;
/** BullMQ's marker keys, which it pops only to wake a worker. They hold no data. */
const WAKE_UP_KEY = /:marker$/;

/** The harm that a retried command has done, and the advice for it. */
export type RetryVerdict = Pick<SuspectedCause, 'cause' | 'title' | 'remedy'>;

/** A read that came before a write in its pipeline, and got another reply when the client sent both again. */
export interface RepeatedRead {
  readonly first: Pick<CommandOutcome, 'text' | 'reply'>;
  readonly again: Pick<CommandOutcome, 'text' | 'reply'>;
}

/** Whether the write has changed what the read returns. */
export function isReadAffectedBy(
  read: Pick<CommandOutcome, 'name' | 'keys'>,
  { calls }: CommandOutcome,
): boolean {
  return calls.some(
    ({ name, keys, hasChanged }) =>
      hasChanged &&
      (READS_TTL.test(read.name) || !SETS_TTL.test(name)) &&
      keys.some((key) => read.keys.includes(key)),
  );
}

/** Whether the command moves an item back into the list that it came from. */
function rotates({ name, keys }: Pick<ExecutedCall, 'name' | 'keys'>): boolean {
  return MOVES.test(name) && new Set(keys).size === 1;
}

/** The call by which the command removed data that it also returned. */
export function consumingCallOf(
  { name, keys, reply, calls, errorCode }: CommandOutcome,
  asReleased = false,
): Pick<ExecutedCall, 'name'> | undefined {
  if (reply === null || errorCode !== null || !DATA.test(reply)) return undefined;
  if (!asReleased && rotates({ name, keys })) return undefined;
  if (!asReleased && name === 'XREADGROUP' && NO_ENTRIES.test(reply)) return undefined;
  // Check the command's own name first, because a blocked command that is served later may have no `calls`.
  if (TAKES.test(name)) return WAKE_UP_KEY.test(keys[0] ?? '') ? undefined : { name };
  const isRead = (key: string | undefined): boolean =>
    calls.some((call) => !call.isWrite && call.keys[0] === key);
  return calls.find(
    (call) =>
      call.hasChanged &&
      (asReleased || !rotates(call)) &&
      !WAKE_UP_KEY.test(call.keys[0] ?? '') &&
      (TAKES.test(call.name) || (REMOVES.test(call.name) && isRead(call.keys[0]))),
  );
}

/**
 * Whether the command runs XREADGROUP with NOACK, which leaves no pending entry. A command that blocked
 * before withFaults() may have no `calls`, so its text is checked.
 */
export function readsWithNoAck({ calls, text }: CommandOutcome): boolean {
  return calls.length === 0 ? /^XREADGROUP .* NOACK /i.test(text) : calls.some(({ isNoAck }) => isNoAck);
}

/**
 * Chooses the advice for data that a command consumed and the application never processed.
 * @param later the writes between the command and a crash of the application.
 */
function remedyOfTake(
  one: CommandOutcome,
  { name }: Pick<ExecutedCall, 'name'>,
  later: readonly CommandOutcome[] = [],
): string {
  if (readsWithNoAck(one)) return REMEDIES.acknowledge;
  if (name === 'XREADGROUP' || MOVES.test(name)) {
    const finishes = (call: ExecutedCall): boolean =>
      call.hasChanged && FINISHES.test(call.name) && call.keys.some((key) => one.keys.includes(key));
    if (later.some(({ calls }) => calls.some(finishes))) return REMEDIES.acknowledgeLast;
    return name === 'XREADGROUP' ? REMEDIES.readPending : REMEDIES.checkProcessing;
  }
  return TAKES_FROM_LIST.test(name) ? REMEDIES.keepUntilProcessed : REMEDIES.readThenRemove;
}

export function suspectLostResult(
  one: TracedCommand,
  take: Pick<ExecutedCall, 'name'>,
  title: string,
  later?: readonly CommandOutcome[],
): SuspectedCause {
  return withExperiment(
    rerunWithoutEffect([one], 'that command leaves the data in Redis'),
    suspectedCause('lost-result', one, title, remedyOfTake(one, take, later)),
  );
}

function neverReached({ text }: CommandOutcome): string {
  return `${text} took data that never reached the client`;
}

export function findLostResults({ run, history, asReleased }: Evidence): SuspectedCause[] {
  return history.sent.flatMap((one) => {
    const isLost = one.lost === 'reply' || (one.isLate && history.retries.has(one));
    const take = isLost ? consumingCallOf(one, asReleased) : undefined;
    // A retry that gets the same data has lost nothing.
    if (
      take === undefined ||
      history.attemptsAfter(one).some(({ reply, lost }) => reply === one.reply && lost === null)
    )
      return [];
    const found = suspectLostResult(one, take, neverReached(one));
    // This cause is usually tested by a rerun that skips the command whose reply was lost. That does not work
    // if the command was already blocked before withFaults(), or if its connection stays silent. In those
    // cases the rerun uses a `lost-request` fault instead.
    const waited = run.triggered.find(
      ({ tracedCommand }) => tracedCommand === one && (one.isPassive || isSilentConnectionKept(run, one)),
    );
    if (waited === undefined) return found;
    return withExperiment(
      rerunWithMilderFault(waited, 'lost-request', 'the connection closes before the data is taken'),
      found,
    );
  });
}

/** Pairs each attempt of a command that had an effect with its next retry that ran. */
function repetitions(evidence: Evidence): (readonly [TracedCommand, TracedCommand])[] {
  const { history } = evidence;
  if (hasTimedOutInRealTime(evidence)) return [];
  return [...history.retries.keys()].flatMap((first) => {
    const again = history.attemptsAfter(first).find(wasExecuted);
    const hadEffect =
      wasExecuted(first) &&
      first.calls.some(hasEffect) &&
      consumingCallOf(first, evidence.asReleased) === undefined;
    return hadEffect && again !== undefined ? [[first, again] as const] : [];
  });
}

function rereadBefore({ history }: Evidence, write: TracedCommand): RepeatedRead | undefined {
  const index = history.sent.indexOf(write);
  for (const first of history.sent.slice(Math.max(0, index - LONGEST_PIPELINE), index).reverse()) {
    if (first.connection !== write.connection || first.wrote || !wasExecuted(first)) continue;
    const again = history.attemptsAfter(first).find(wasExecuted);
    if (
      again === undefined ||
      again.reply === first.reply ||
      history.positionOf(again) < history.positionOf(write)
    )
      continue;
    if (isReadAffectedBy(first, write)) return { first, again };
  }
  return undefined;
}

/**
 * Plans a rerun that skips the first attempt of a retried command, so that the command takes effect only
 * once, as after a lost request.
 */
function withoutFirst({ history }: Evidence, first: TracedCommand): Experiment | undefined {
  const isEqual = (one: TracedCommand): boolean => one.fingerprint === first.fingerprint && wasExecuted(one);
  const equal = history.sent.filter(isEqual);
  const surplus = equal.length - (history.baseline?.sent.filter(isEqual).length ?? 0);
  // After a late reply, several attempts may have to be skipped: retries on the same connection get their
  // replies behind the late one, so they can time out too.
  const behind = first.isLate
    ? equal.slice(equal.indexOf(first)).filter((one) => one.connection === first.connection)
    : [first];
  return rerunWithoutEffect(behind.slice(0, Math.max(1, surplus)), 'only the retry has an effect');
}

export function hasEffect({ name, keys: [key = ''], hasChanged }: ExecutedCall): boolean {
  return name.endsWith('PUBLISH') || (hasChanged && !WAKE_UP_KEY.test(key));
}

/**
 * Whether a retry adds to the effect of the first attempt. Even a SET does if a script computes its value
 * from the stored one.
 */
function addsUp({ calls, reply }: CommandOutcome, first: CommandOutcome, asReleased: boolean): boolean {
  const stores = asReleased ? /SET$/ : /SET(?:EX|RANGE|BIT)?$/;
  const isComputed = ({ keys: [key] }: ExecutedCall): boolean =>
    calls.some((call) => !call.isWrite && call.keys[0] === key);
  return calls.some(
    (call) =>
      hasEffect(call) &&
      (!OVERWRITES.test(call.name) ||
        (stores.test(call.name) &&
          isComputed(call) &&
          (reply !== first.reply || !/^\d+$/.test(reply ?? '')))),
  );
}

/**
 * Judges the harm of a command that ran twice.
 * @param first the attempt that had an effect and whose reply was lost.
 * @returns null if the retry did no harm.
 */
export function judgeRetry(
  first: CommandOutcome,
  again: CommandOutcome,
  reread?: RepeatedRead,
): RetryVerdict | null {
  const own = swaps(first)
    ? verdictOnSwap(first, again)
    : verdictOnWrite(first, {
        ...again,
        calls: again.calls.filter(({ name }) => !SETS_FUNCTIONS.test(name)),
      });
  if (reread === undefined || own?.cause === 'lost-result') return own;
  const { text, reply } = reread.first;
  if (DATA.test(reply ?? '') && first.calls.some(({ name, hasChanged }) => hasChanged && REMOVES.test(name)))
    return {
      cause: 'lost-result',
      title: `${first.text} removed what ${text} had read, and that never reached the client`,
      remedy: REMEDIES.removeLater,
    };
  if (own?.cause === 'ran-twice') return own;
  return {
    cause: 'retry-saw-own-write',
    title: `${first.text} succeeded, and the retry of ${text} before it returned ${reread.again.reply}`,
    remedy: REMEDIES.readApart,
  };
}

/** Whether the command overwrites a value and returns the old one. */
function swaps({ name, reply }: CommandOutcome): boolean {
  return name === 'GETSET' || (name === 'SET' && DATA.test(reply ?? ''));
}

function verdictOnSwap(first: CommandOutcome, again: CommandOutcome): RetryVerdict | null {
  return first.reply === again.reply ? null : sawOnlyRetry(first, again, REMEDIES.keepOldValue);
}

function verdictOnWrite(
  first: CommandOutcome,
  again: CommandOutcome,
  asReleased = false,
): RetryVerdict | null {
  const take = consumingCallOf(first);
  if (take !== undefined)
    return first.reply === again.reply
      ? null
      : { cause: 'lost-result', title: neverReached(first), remedy: remedyOfTake(first, take) };
  if (addsUp(again, first, asReleased)) {
    let remedy: string = REMEDIES.idempotence;
    if (first.keys.some((key) => /^bull:.*:id$/.test(key))) remedy = REMEDIES.jobId;
    else if (first.name.endsWith('PUBLISH')) remedy = REMEDIES.messageId;
    return { cause: 'ran-twice', title: `${first.text} ran twice`, remedy };
  }
  if (first.reply === again.reply) return null;
  const changesBy = (names: RegExp): boolean =>
    first.calls.some(({ name, hasChanged }) => hasChanged && names.test(name));
  // Treat a write that sets a key as acquiring a lock. A script that also removes data does not count,
  // because its SET may only store what is left.
  const isClaim = changesBy(/^[MH]?SET(?:NX)?$/) && !changesBy(REMOVES);
  return sawOnlyRetry(first, again, isClaim ? REMEDIES.ownToken : REMEDIES.alreadyDone);
}

function sawOnlyRetry(first: CommandOutcome, again: CommandOutcome, remedy: string): RetryVerdict {
  return {
    cause: 'retry-saw-own-write',
    title: `${first.text} succeeded, but the client only saw its retry return ${again.reply}`,
    remedy,
  };
}

/**
 * Plans a rerun in which the retry is not executed, but gets the lost reply of the first attempt. Returns
 * undefined unless commands also ran in another order than without faults.
 */
function withFirstReply(
  evidence: Evidence,
  first: TracedCommand,
  again: TracedCommand,
): UndoneEffect[] | undefined {
  const isOnlyRetry = evidence.history.attemptsAfter(first).filter(wasExecuted).length === 1;
  if (!isOnlyRetry || again.place === null || first.frame === null) return undefined;
  if (rereadBefore(evidence, first) !== undefined || findSwappedAccesses(evidence).length === 0)
    return undefined;
  return [{ kind: 'effect', at: again.place, reply: first.frame }];
}

function repeatsWith(causes: readonly RetryVerdict['cause'][], evidence: Evidence): SuspectedCause[] {
  return repetitions(evidence).flatMap(([first, again]) => {
    const verdict = evidence.asReleased
      ? verdictOnWrite(first, again, true)
      : judgeRetry(first, again, rereadBefore(evidence, first));
    if (verdict === null || !causes.includes(verdict.cause)) return [];
    const experiment = withoutFirst(evidence, first);
    return withExperiment(
      experiment && { ...experiment, crossCheck: withFirstReply(evidence, first, again) },
      suspectedCause(verdict.cause, first, verdict.title, verdict.remedy),
    );
  });
}

export function findCommandsRunTwice(evidence: Evidence): SuspectedCause[] {
  return repeatsWith(['ran-twice', 'lost-result'], evidence);
}

/**
 * Suspects the cause `ran-twice` for a retry that looks like a harmless overwrite. Such a retry may still
 * have stored a newly computed value or TTL. Only a rerun in which the command runs once can tell.
 */
export function judgeRetriedOverwrite(first: CommandOutcome, again: CommandOutcome): RetryVerdict | null {
  const mayCompute = first.name === 'XREADGROUP' || again.calls.some(({ isWrite }) => !isWrite);
  if (!mayCompute || first.reply !== again.reply || !again.calls.some(hasEffect)) return null;
  return { cause: 'ran-twice', title: `${first.text} ran twice`, remedy: REMEDIES.idempotence };
}

export function findSuspiciousRetries(evidence: Evidence): SuspectedCause[] {
  const { history } = evidence;
  return [...history.retries.keys()].filter(wasExecuted).flatMap((first): SuspectedCause[] => {
    const again = history.attemptsAfter(first).find(wasExecuted);
    const verdict = again && judgeRetry(first, again) === null ? judgeRetriedOverwrite(first, again) : null;
    if (verdict === null) return [];
    const found = suspectedCause(verdict.cause, first, verdict.title, verdict.remedy);
    return [{ ...withExperiment(withoutFirst(evidence, first), found), weight: 'needs proof' }];
  });
}

export function findRetriesSeeingOwnWrite(evidence: Evidence): SuspectedCause[] {
  return repeatsWith(['retry-saw-own-write'], evidence);
}
