/**
 * Tells which commands of a run are retries. Another client can send the very same command, so a retry needs a connection that
 * can belong to the same client, and the command must have been sent more often than without faults.
 */
import {
  BLOCKING_COMMANDS,
  commandSignatureOf,
  isTracedCommand,
  type RunTrace,
  type TracedCommand,
} from '../trace.js';

/** Error codes which mean that the command did not run, for a reason that a fault can cause. */
const REFUSALS =
  /^(?:MOVED|ASK|TRYAGAIN|CLUSTERDOWN|READONLY|UNBLOCKED|EXECABORT|NOSCRIPT|NOREPLICAS|OOM|LOADING|MASTERDOWN|NOGROUP)$/;
/** How many later, similar commands are checked for being the retry of a command. */
const MAX_CANDIDATES = 16;

export interface Retry {
  readonly first: TracedCommand;
  readonly retry: TracedCommand;
  /** Whether the retry's connection was opened after the first attempt. */
  readonly isOnNewConnection: boolean;
}

export function isRefused({ errorCode }: Pick<TracedCommand, 'errorCode'>): boolean {
  return REFUSALS.test(errorCode ?? '');
}

/**
 * A list of equal or similar commands in which retries are searched. Clients retry commands in their original
 * order, so the search only moves forward.
 */
class Series {
  readonly all: TracedCommand[] = [];
  /** How many commands of this series were sent in the run without faults. */
  usual = 0;
  #retries = 0;
  #start = 0;

  get hasSurplus(): boolean {
    return this.all.length - this.#retries > Math.max(1, this.usual);
  }

  candidatesFor(first: TracedCommand, positionOf: (one: TracedCommand) => number): TracedCommand[] {
    // Whether a command cannot be the retry of `first`: it was not sent later, or it is on the connection
    // that was lost with `first`. A late reply is an exception, because a client can time out and retry on
    // the same connection.
    const isPassed = (one: TracedCommand | undefined): boolean =>
      one !== undefined &&
      (positionOf(one) <= positionOf(first) ||
        (one.connection === first.connection && first.lost !== null && !first.isLate));
    while (isPassed(this.all[this.#start])) this.#start++;
    return this.all.slice(this.#start, this.#start + MAX_CANDIDATES);
  }

  take(retry: TracedCommand): void {
    this.#retries++;
    this.#start = Math.max(this.#start, this.all.indexOf(retry, this.#start) + 1);
  }
}

/**
 * Finds the retries that come after withFaults() has settled, because the action did not await the command.
 * @param open the commands inside withFaults() that have no retry there.
 */
export function lateRetriesIn(
  run: RunTrace,
  open: readonly TracedCommand[],
  positionOf: (one: TracedCommand) => number,
): Retry[] {
  const lateIn = (one: RunTrace | null): TracedCommand[] =>
    one?.entries
      .filter(isTracedCommand)
      .filter(({ phase, role }) => phase === 'after' && role !== 'queued') ?? [];
  const [late, usual] = [lateIn(run), lateIn(run.baseline)];
  return open.flatMap((first) => {
    // A read after withFaults() can be a retry or part of an assertion. Without a baseline run, they cannot
    // be told apart.
    const mayBeCheck = run.baseline === null && !first.mayWrite && !BLOCKING_COMMANDS.test(first.name);
    if (first.lost === null || mayBeCheck) return [];
    const isEqual = (one: TracedCommand): boolean => one.fingerprint === first.fingerprint && !isRefused(one);
    const isOnNew = (one: TracedCommand): boolean =>
      run.connections.some(
        ({ number, openedAt }) => number === one.connection && openedAt >= positionOf(first),
      );
    const equal = late.filter(isEqual);
    const retry = equal.find((one) => isOnNew(one) || one.node !== first.node);
    if (retry === undefined || equal.length <= usual.filter(isEqual).length) return [];
    late.splice(late.indexOf(retry), 1);
    return { first, retry, isOnNewConnection: isOnNew(retry) };
  });
}

/**
 * Pairs each lost, late or refused command with its retry.
 * @param usual the commands of the run without faults; null in a replay.
 */
export function* retriesIn(
  { connections, failure }: RunTrace,
  sent: readonly TracedCommand[],
  usual: readonly TracedCommand[] | null,
  positionOf: (one: TracedCommand) => number,
): Generator<Retry> {
  const openedAt = new Map(
    connections.map((tracedConnection) => [tracedConnection.number, tracedConnection.openedAt]),
  );
  const series = new Map<string, Series>();
  const seriesOf = (key: string): Series =>
    series.get(key) ?? (series.set(key, new Series()).get(key) as Series);
  const both = (one: TracedCommand) =>
    [seriesOf(one.fingerprint), seriesOf(`kind ${commandSignatureOf(one)}`)] as const;
  for (const one of sent) for (const { all } of both(one)) all.push(one);
  for (const one of usual ?? []) for (const alike of both(one)) alike.usual++;
  // Command counts can be compared with the run without faults only if the action ran to its end.
  const cannotCompareCounts = usual === null || failure?.source === 'action' || failure?.source === 'hang';
  for (const first of sent) {
    if (first.lost === null && !first.isLate && !isRefused(first) && first.reply !== null) continue;
    const isOnNew = (one: TracedCommand): boolean => (openedAt.get(one.connection) ?? 0) >= positionOf(first);
    const isElsewhere = (one: TracedCommand): boolean => isOnNew(one) || one.node !== first.node;
    const mayBeSame = (one: TracedCommand): boolean =>
      isElsewhere(one) || one.connection === first.connection;
    const [equal, similar] = both(first);
    const same = equal.candidatesFor(first, positionOf);
    let retry: TracedCommand | undefined;
    // Prefer a retry on a connection that seems to belong to the same client. Otherwise accept any
    // connection, because a pool can retry on any of its open connections.
    if (usual !== null && equal.hasSurplus) retry = same.find(mayBeSame) ?? same.at(-1);
    else if (cannotCompareCounts)
      retry = same.find(usual === null || isRefused(first) ? mayBeSame : isElsewhere);
    // Without an identical command, look for a retry that the application built with a new timestamp or id.
    if (same.length === 0 && similar.usual > 0 && similar.hasSurplus)
      retry = similar
        .candidatesFor(first, positionOf)
        .find((one) => mayBeSame(one) && seriesOf(one.fingerprint).usual === 0);
    if (retry === undefined) continue;
    equal.take(retry);
    similar.take(retry);
    yield { first, retry, isOnNewConnection: isOnNew(retry) };
  }
}
