/**
 * The cause and the command that release 0.2 gave a failed run. It guessed them from the fault, and they are no longer shown.
 * Users have stored them in `accept`, so this file must not change what it returns.
 */
import { thrownMessageOf } from '../report/error-text.js';
import { failoverStageOf } from '../schedule.js';
import {
  commandHitByFault,
  commandsConflict,
  isTracedCommand,
  type RunTrace,
  sharesKey,
  type TracedCommand,
  type TriggeredFault,
} from '../trace.js';
import type { FindingCause } from '../types.js';

type Guess = readonly [cause: FindingCause, subject: TracedCommand];

interface Facts {
  readonly run: RunTrace;
  readonly sent: readonly TracedCommand[];
  readonly last: TriggeredFault;
  /** The command that the last fault hit. `later` has the commands after it. */
  readonly hit: TracedCommand;
  readonly later: readonly TracedCommand[];
  readonly source: string | undefined;
  readonly message: string;
  readonly isUnfinished: boolean;
}

const TAKES = /POP|^B?LMOVE$|^GETDEL$|^XREADGROUP$/;
const OVERWRITES = /^(?:[MH]?SET|HMSET|P?SETEX|LSET|P?EXPIRE(?:AT)?|GETEX|SETBIT|SETRANGE)$/;
const REFUSALS = /^(?:MOVED|ASK|TRYAGAIN|CLUSTERDOWN|READONLY|UNBLOCKED|EXECABORT|NOSCRIPT|NOREPLICAS)$/;
const CLOSED = /connection|socket|ECONN|EPIPE|abort|closed|offline/i;

/**
 * The cause and the command that release 0.2 reported.
 * @param run a run that failed, with at least one fault.
 */
export function legacyCauseOf(run: RunTrace): Guess {
  const sent = run.entries
    .filter(isTracedCommand)
    .filter(({ name, role }) => name !== 'MULTI' && role !== 'queued' && role !== 'timer');
  const last = run.triggered.at(-1) as TriggeredFault;
  const hit = commandHitByFault(run, last.tracedCommand);
  const { source, error, needsMs } = run.failure ?? {};
  if (source === 'unhandledRejection' || source === 'uncaughtException')
    return ['unhandled-error', last.tracedCommand];
  if (Number.isFinite(needsMs)) return ['slow-recovery', hit];
  const later = sent.slice(sent.indexOf(hit) + 1);
  const isUnfinished = source === 'hang' && needsMs === undefined;
  const facts: Facts = { run, sent, last, hit, later, source, message: thrownMessageOf(error), isUnfinished };
  return (
    quotedReply(facts) ??
    byFault(facts) ??
    usedOldPrimary(facts) ??
    lostMessage(facts) ??
    repeated(facts) ??
    lostWatch(facts) ??
    byTimedFault(facts) ??
    overtakenRetry(facts) ??
    finalError(facts) ??
    (source === 'hang' ? ['hang', hit] : null) ??
    interleaved(facts) ??
    unexplained(facts)
  );
}

function refusal(one: TracedCommand | undefined): Guess | null {
  return one === undefined ? null : [one.errorCode === 'NOSCRIPT' ? 'missing-script' : 'error-reply', one];
}

function quotedReply({ sent, message }: Facts): Guess | null {
  return refusal(
    sent.findLast(
      ({ errorCode: code }) => REFUSALS.test(code ?? '') && new RegExp(`\\b${code}\\b`).test(message),
    ),
  );
}

function byFault({ run, sent }: Facts): Guess | null {
  for (const { fault, tracedCommand } of run.triggered) {
    const subject = commandHitByFault(run, tracedCommand);
    if (fault.kind === 'lost-write') return ['lost-write', subject];
    if (fault.kind === 'stall') return ['stalled', subject];
    if (fault.kind === 'reorder') return ['race', subject];
    if (fault.kind !== 'stale-read') continue;
    const read = sent
      .slice(sent.indexOf(subject))
      .find((other) => other.isOnReplica && sharesKey(subject, other));
    if (read !== undefined) return ['stale-read', read];
  }
  return null;
}

function usedOldPrimary({ run, sent, source, message }: Facts): Guess | null {
  if (source === 'hang' || (source === 'action' && CLOSED.test(message))) return null;
  const during = sent.filter(({ phase, reply }) => phase === 'during' && reply !== null);
  const onNewPrimary = during.filter(({ isOnOldPrimary, wrote }) => !isOnOldPrimary && wrote);
  const lastWrites = new Map(onNewPrimary.map((one) => [one.fingerprint, one.arrivedAtMs]));
  const waiting = new Set(sent.filter(({ name }) => name.startsWith('WAIT')).map((one) => one.connection));
  const isRepaired = ({ connection, fingerprint, arrivedAtMs }: TracedCommand): boolean =>
    waiting.has(connection) && (lastWrites.get(fingerprint) ?? -1) >= arrivedAtMs;
  const dropped = during.find(
    (one) => one.isOnOldPrimary && one.lost === null && one.wrote && !isRepaired(one),
  );
  if (dropped !== undefined) return ['lost-write', dropped];
  const written = new Set<string>();
  for (const one of during.slice(
    during.indexOf(commandHitByFault(run, (run.triggered[0] as TriggeredFault).tracedCommand)),
  )) {
    if (!one.isOnOldPrimary && one.wrote) for (const key of one.keys) written.add(key);
    if (one.isOnOldPrimary && one.keys.some((key) => written.has(key))) return ['stale-read', one];
  }
  return null;
}

function lostMessage({
  sent,
  last: { fault, tracedCommand },
  hit,
  later,
  source,
  message,
}: Facts): Guess | null {
  const isParserError = fault.kind === 'cut-reply' && /protocol|pars/i.test(message);
  if (tracedCommand.role === 'push' && tracedCommand.lost !== null && !isParserError)
    return ['lost-message', tracedCommand];
  const closesOthers =
    ['crash', 'outage', 'node-down'].includes(fault.kind) || failoverStageOf(fault) !== undefined;
  if (!(tracedCommand.isPassive && tracedCommand.lost !== null) && !(closesOthers && source !== 'action'))
    return null;
  const subscriptions = sent
    .slice(0, sent.indexOf(hit) + 1)
    .filter(
      ({ name, node }) =>
        /^S?SUBSCRIBE$/.test(name) && (node === tracedCommand.node || fault.kind === 'outage'),
    );
  const next = later.find(
    (one) =>
      (one.fingerprint !== tracedCommand.fingerprint || tracedCommand.lost === 'request') &&
      subscriptions.some((subscription) => sharesKey(subscription, one)),
  );
  return next?.name.endsWith('PUBLISH') === true ? ['lost-message', next] : null;
}

function repeated({ sent, source, message, isUnfinished }: Facts): Guess | null {
  const holdsData = ({ keys: [key = ''] }: TracedCommand): boolean => !key.endsWith(':marker');
  const taken = sent.find(
    (one) => one.lost === 'reply' && TAKES.test(one.name) && one.reply !== 'nil' && holdsData(one),
  );
  if (taken !== undefined && !(source === 'action' && CLOSED.test(message))) return ['lost-result', taken];
  if (isUnfinished) return null;
  const unanswered = new Map<string, TracedCommand>();
  const pairs: (readonly [TracedCommand, TracedCommand])[] = [];
  for (const one of sent) {
    const first = unanswered.get(one.fingerprint);
    const isRetry =
      first !== undefined && (first.isLate || first.connection !== one.connection) && one.phase === 'during';
    const hadEffect = one.wrote || one.name.endsWith('PUBLISH') || TAKES.test(one.name);
    if (isRetry && one.reply !== null && !REFUSALS.test(one.errorCode ?? '')) {
      pairs.push([first, one]);
      unanswered.delete(one.fingerprint);
    } else if ((one.lost === 'reply' || one.isLate) && hadEffect && holdsData(one))
      unanswered.set(one.fingerprint, one);
  }
  const doubled = pairs.filter(
    ([, { wrote, name }]) => (wrote && !OVERWRITES.test(name)) || name.endsWith('PUBLISH'),
  );
  const differs = ([first, again]: readonly [TracedCommand, TracedCommand]): boolean =>
    first.reply !== again.reply;
  const [twice] = doubled.find(differs) ?? doubled[0] ?? [];
  if (twice !== undefined) return ['ran-twice', twice];
  const [first] = pairs.find(differs) ?? [];
  return first === undefined ? null : ['retry-saw-own-write', first];
}

function lostWatch({ sent }: Facts): Guess | null {
  const watching = new Map<number, TracedCommand>();
  for (const one of sent) {
    if (one.lost !== null || one.errorCode !== null) continue;
    if (one.name === 'WATCH') watching.set(one.connection, one);
    if (!['EXEC', 'UNWATCH', 'DISCARD'].includes(one.name) || watching.delete(one.connection)) continue;
    if (one.wrote && [...watching.values()].some((watch) => sharesKey(watch, one)))
      return ['lost-watch', one];
  }
  return null;
}

function byTimedFault({ last: { fault }, hit, later, source, message }: Facts): Guess | null {
  const { kind } = fault;
  const isBack = later.some(({ lost }) => lost === null);
  if (kind === 'silent-connection') return [kind, hit];
  if (kind === 'late-reply' && source !== 'hang') return ['timeout', hit];
  if (kind === 'outage' && source !== 'action' && !isBack) return ['no-reconnect', hit];
  if ((kind === 'outage' || kind === 'node-down') && source === 'action' && !CLOSED.test(message))
    return ['outage', hit];
  const hasGivenUp = source === 'hang' || /sentinel|retries/i.test(message);
  return kind === 'sentinel-down' && hasGivenUp && !isBack ? ['no-reconnect', hit] : null;
}

function overtakenRetry({ hit, later, source }: Facts): Guess | null {
  if (source === 'hang' || (hit.lost === null && hit.errorCode === null)) return null;
  const served = later.filter(
    ({ phase, errorCode, lost }) => phase === 'during' && errorCode === null && lost === null,
  );
  const index = served.findLastIndex(({ fingerprint }) => fingerprint === hit.fingerprint);
  const retry = served[index];
  return retry !== undefined && served.slice(0, index).some((other) => commandsConflict(retry, other))
    ? ['race', hit]
    : null;
}

function finalError({ run, sent, message, isUnfinished }: Facts): Guess | null {
  const first = sent.indexOf(commandHitByFault(run, (run.triggered[0] as TriggeredFault).tracedCommand));
  const since = sent.slice(Math.max(0, first)).filter(({ phase }) => phase === 'during');
  if (isUnfinished || (CLOSED.test(message) && since.at(-1)?.lost != null)) return null;
  const attempts = new Map(since.map((one) => [one.fingerprint, one]));
  return refusal(
    [...attempts.values()].find(({ errorCode, lost }) => lost === null && REFUSALS.test(errorCode ?? '')),
  );
}

function interleaved({ sent, source }: Facts): Guess | null {
  if (source === 'action') return null;
  const reads = new Map<string, number>();
  const writes = new Map<string, { readonly position: number; readonly connection: number }>();
  for (const [position, one] of sent.entries()) {
    const { connection } = one;
    const [key] = one.keys;
    if (key === undefined || one.phase !== 'during') continue;
    if (!one.mayWrite) reads.set(`${connection} ${key}`, position);
    if (!one.mayWrite || one.errorCode !== null || one.lost === 'request') continue;
    const other = writes.get(key);
    const read = reads.get(`${connection} ${key}`) ?? position;
    if (other !== undefined && other.connection !== connection && other.position > read) return ['race', one];
    writes.set(key, { position, connection });
  }
  return null;
}

function unexplained({ last, hit, later, source, message }: Facts): Guess {
  const isResent = later.some((one) => one.fingerprint === hit.fingerprint && one.phase === 'during');
  if (hit.lost !== null && source === 'action' && CLOSED.test(message)) return ['connection-error', hit];
  if (last.fault.kind === 'cut-reply' && (isResent || !CLOSED.test(message))) return ['partial-reply', hit];
  return [hit.lost === null || isResent ? 'unknown' : 'connection-error', hit];
}
