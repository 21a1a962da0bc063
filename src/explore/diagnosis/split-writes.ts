/** Finds two writes to one key that a fault has separated, such as an INCR whose EXPIRE never ran. */
import { commandSignatureOf, type RunTrace, sharesKey, type TracedCommand } from '../trace.js';
import { type CommandHistory, commandHistoryOf, wasExecuted } from './history.js';
import { REMEDIES } from './remedies.js';

/** Writes that release a lock or finish an item. Other work has to happen before them. */
const RELEASES = /^(?:DEL|UNLINK|GETDEL|[HX]DEL|[LSZ]REM|DECR(?:BY)?|XACK\w*|XDELEX)$|POP/;
const RENEWS = /^P?EXPIRE(?:AT)?$/;

/** Adds the advice to join two writes to a finding's remedy, if the run has executed only the first. */
export function withAtomicWriteAdvice(remedy: string, run: RunTrace): string {
  const pair = remedy.includes(REMEDIES.oneStep) ? undefined : splitWritesIn(commandHistoryOf(run));
  return pair === undefined ? remedy : `${remedy} ${REMEDIES.joinWrites(pair[0].text, pair[1].text)}`.trim();
}

function splitWritesIn(
  history: CommandHistory,
): readonly [first: TracedCommand, missing: TracedCommand] | undefined {
  // A replay has no run without faults, so it shows only the missing writes that the client has sent.
  const { baseline } = history;
  const intended = baseline ?? history;
  const writes = (baseline?.effective ?? history.sent).filter(
    (one) => one.phase === 'during' && (wasExecuted(one) ? one.wrote : one.mayWrite),
  );
  const executed = new Map(history.effective.map((one) => [history.counterpartOf(one) ?? one, one]));
  const isMissing = (one: TracedCommand): boolean =>
    baseline === null ? ![one, ...history.attemptsAfter(one)].some(wasExecuted) : !executed.has(one);
  for (const [index, missing] of writes.entries()) {
    if (!isMissing(missing)) continue;
    const earlier = writes
      .slice(0, index)
      .findLast((one) => intended.clientOf(one) === intended.clientOf(missing) && sharesKey(missing, one));
    const first = earlier && executed.get(earlier);
    if (first?.wrote === true && canJoin(first, missing)) return [first, missing];
  }
  return undefined;
}

/** False if the second write repeats the first, or releases or renews what the first has taken. */
function canJoin(first: TracedCommand, second: TracedCommand): boolean {
  if (commandSignatureOf(first) === commandSignatureOf(second)) return false;
  const names = wasExecuted(second)
    ? second.calls.filter(({ hasChanged }) => hasChanged).map(({ name }) => name)
    : [second.name];
  const hadTtl = second.expirable.length > 0;
  return !names.some((name) => RELEASES.test(name)) && !(hadTtl && names.every((name) => RENEWS.test(name)));
}
