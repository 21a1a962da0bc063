/** Differences that come from a command which ran without its client getting the reply. */
import type { Experiment } from '../experiment.js';
import type { Call, Exchange } from '../trace.js';
import { type Difference, difference, type Evidence, isUnfinished, testedBy } from './evidence.js';
import { withMilderFault, withoutEffect } from './experiments.js';
import { hasRun } from './history.js';
import { REMEDIES } from './remedies.js';

/** These remove what they return. */
const TAKES = /POP|^B?LMOVE$|^GETDEL$|^XREADGROUP$/;
/** In a script that has read the key and returns data, these take it too. */
const REMOVES = /^(?:DEL|UNLINK|[LSZ]REM|HDEL|LTRIM|XDEL|ZREMRANGEBY\w+)$/;
const MOVES = /^B?(?:LMOVE|RPOPLPUSH)$/;
/** Running these twice in a row leaves the same data. */
const OVERWRITES = /^(?:[MH]?SET|HMSET|P?SETEX|LSET|H?P?EXPIRE(?:AT)?|GETEX|SETBIT|SETRANGE|JSON\.SET)$/;
/** BullMQ pops these only to wake a worker. They hold no data. */
const WAKE_UP_KEY = /:marker$/;

/** The call by which the command removed data that it also returned. */
export function takeOf({ name, keys, reply, calls, errorCode }: Exchange): Pick<Call, 'name'> | undefined {
  if (reply === null || errorCode !== null || !/"|bytes>/.test(reply)) return undefined;
  // A blocked command that is served later may have no call.
  if (TAKES.test(name)) return WAKE_UP_KEY.test(keys[0] ?? '') ? undefined : { name };
  const isRead = (key: string | undefined): boolean =>
    calls.some((call) => !call.isWrite && call.keys[0] === key);
  return calls.find(
    (call) =>
      call.hasChanged &&
      !WAKE_UP_KEY.test(call.keys[0] ?? '') &&
      (TAKES.test(call.name) || (REMOVES.test(call.name) && isRead(call.keys[0]))),
  );
}

export function lostResult(one: Exchange, take: Pick<Call, 'name'>, title: string): Difference {
  const remedy =
    take.name === 'XREADGROUP'
      ? REMEDIES.readPending
      : MOVES.test(take.name)
        ? REMEDIES.checkProcessing
        : REMEDIES.keepUntilProcessed;
  return testedBy(
    withoutEffect([one], 'that command leaves the data in Redis'),
    difference('lost-result', one, title, remedy),
  );
}

export function lostResults({ run, history }: Evidence): Difference[] {
  return history.sent.flatMap((one) => {
    const isLost = one.lost === 'reply' || (one.isLate && history.retries.has(one));
    const take = isLost ? takeOf(one) : undefined;
    // A retry that gets the same data has lost nothing.
    if (
      take === undefined ||
      history.attemptsAfter(one).some(({ reply, lost }) => reply === one.reply && lost === null)
    )
      return [];
    const found = lostResult(one, take, `${one.text} took data that never reached the client`);
    // A node has had such a command since the setup, so only the fault can keep it from taking the data.
    const waited = run.triggered.find(({ exchange }) => exchange === one && one.isPassive);
    if (waited === undefined) return found;
    return testedBy(
      withMilderFault(waited, 'lost-request', 'the connection closes before the data is taken'),
      found,
    );
  });
}

/** Each first attempt that had an effect, with the next one that ran. */
function repetitions(evidence: Evidence): (readonly [Exchange, Exchange])[] {
  const { history } = evidence;
  if (isUnfinished(evidence)) return [];
  return [...history.retries.keys()].flatMap((first) => {
    const again = history.attemptsAfter(first).find(hasRun);
    const hadEffect = hasRun(first) && first.calls.some(hasEffect) && takeOf(first) === undefined;
    return hadEffect && again !== undefined ? [[first, again] as const] : [];
  });
}

/** The command then has its effect once, as after a lost request. */
function withoutFirst({ history }: Evidence, first: Exchange): Experiment | undefined {
  const isEqual = (one: Exchange): boolean => one.fingerprint === first.fingerprint && hasRun(one);
  const equal = history.sent.filter(isEqual);
  const surplus = equal.length - (history.baseline?.sent.filter(isEqual).length ?? 0);
  // The replies to further attempts wait behind a late one, so those can time out as well.
  const behind = first.isLate
    ? equal.slice(equal.indexOf(first)).filter((one) => one.connection === first.connection)
    : [first];
  return withoutEffect(behind.slice(0, Math.max(1, surplus)), 'only the retry has an effect');
}

function hasEffect({ name, keys: [key = ''], hasChanged }: Call): boolean {
  return name.endsWith('PUBLISH') || (hasChanged && !WAKE_UP_KEY.test(key));
}

/** A script can store what it has computed from the stored value, so even its SET adds up. */
function addsUp({ calls, reply }: Exchange, first: Exchange): boolean {
  const isComputed = ({ keys: [key] }: Call): boolean =>
    calls.some((call) => !call.isWrite && call.keys[0] === key);
  return calls.some(
    (call) =>
      hasEffect(call) &&
      (!OVERWRITES.test(call.name) ||
        (call.name.endsWith('SET') &&
          isComputed(call) &&
          (reply !== first.reply || !/^\d+$/.test(reply ?? '')))),
  );
}

export function ranTwice(evidence: Evidence): Difference[] {
  return repetitions(evidence)
    .filter(([first, again]) => addsUp(again, first))
    .map(([first]) => {
      let remedy: string = REMEDIES.idempotence;
      if (first.keys.some((key) => /^bull:.*:id$/.test(key))) remedy = REMEDIES.jobId;
      else if (first.name.endsWith('PUBLISH')) remedy = REMEDIES.messageId;
      return testedBy(
        withoutFirst(evidence, first),
        difference('ran-twice', first, `${first.text} ran twice`, remedy),
      );
    });
}

export function sawOwnWrite(evidence: Evidence): Difference[] {
  return repetitions(evidence)
    .filter(([first, again]) => !addsUp(again, first) && first.reply !== again.reply)
    .map(([first, again]) => {
      const title = `${first.text} succeeded, but the client only saw its retry return ${again.reply}`;
      const isClaim = first.calls.some(
        ({ name, hasChanged }) => hasChanged && /^[MH]?SET(?:NX)?$/.test(name),
      );
      const remedy = isClaim ? REMEDIES.ownToken : REMEDIES.alreadyDone;
      return testedBy(withoutFirst(evidence, first), difference('retry-saw-own-write', first, title, remedy));
    });
}
