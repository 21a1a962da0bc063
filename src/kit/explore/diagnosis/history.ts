/** The commands of a run as the application meant them: which ones are retries, and which command of the run without faults each one is. */
import { type Exchange, isExchange, type Run, signatureOf } from '../trace.js';
import { isRefused, lateRetriesIn, retriesIn } from './retries.js';

/** A chain of retries is followed this far, and then only its end counts. */
const MAX_ATTEMPTS = 16;

const histories = new WeakMap<Run, History>();

export function historyOf(run: Run): History {
  const history = histories.get(run) ?? new History(run);
  histories.set(run, history);
  return history;
}

/** A node has executed it, whether or not the client knows. */
export function hasRun(one: Exchange): boolean {
  return one.reply !== null && !isRefused(one);
}

export class History {
  /** Without timers, and with each transaction as its EXEC. */
  readonly sent: readonly Exchange[];
  /** What clients sent inside withFaults() to data nodes and what ran: of each command only the last attempt. */
  readonly effective: readonly Exchange[];
  /** For each retry, the attempt before it. */
  readonly earlier = new Map<Exchange, Exchange>();
  /** For each attempt that has one, its retry. */
  readonly retries = new Map<Exchange, Exchange>();
  /** The SHA1 of each script, also of those inside transactions. */
  readonly scripts: readonly string[];
  /** Null in a replay. */
  readonly baseline: History | null;
  readonly #positions: Map<unknown, number>;
  /** For a connection that has replaced another one of its client, the first one. */
  readonly #clients = new Map<number, number>();
  /** For each attempt that has a retry, the end of its chain. */
  readonly #lastAttempts = new Map<Exchange, Exchange>();
  #counterparts: Map<Exchange, Exchange> | undefined;

  /** @param asReleased as in release 0.3, nothing after withFaults() is a retry, and a long chain lacks its end. */
  constructor(run: Run, { asReleased = false } = {}) {
    this.#positions = new Map(run.entries.map((entry, position) => [entry, position]));
    this.baseline = run.baseline === null ? null : historyOf(run.baseline);
    this.sent = run.entries
      .filter(isExchange)
      .filter(({ name, role }) => name !== 'MULTI' && role !== 'queued' && role !== 'timer');
    this.scripts = [...new Set(run.entries.filter(isExchange).map(({ script }) => script))].filter(Boolean);
    const during = this.sent.filter(
      ({ phase, role }) => phase === 'during' && role !== 'push' && role !== 'housekeeping',
    );
    const usual = this.baseline?.effective ?? null;
    const positionOf = (one: Exchange): number => this.positionOf(one);
    const inside = [...retriesIn(run, during, usual, positionOf)];
    const retried = new Set(inside.map(({ first }) => first));
    const open = asReleased ? [] : during.filter((one) => !retried.has(one));
    const late = lateRetriesIn(run, open, positionOf);
    for (const { first, retry, isOnNewConnection } of [...inside, ...late]) {
      this.earlier.set(retry, first);
      this.retries.set(first, retry);
      if (isOnNewConnection) this.#clients.set(retry.connection, this.clientOf(first));
    }
    for (const one of asReleased ? [] : during.toReversed()) {
      const retry = this.retries.get(one);
      if (retry !== undefined) this.#lastAttempts.set(one, this.#lastAttempts.get(retry) ?? retry);
    }
    this.effective = [...during, ...late.map(({ retry }) => retry)].filter(
      (one) => hasRun(one) && !one.isOnSentinel && !one.isPassive && !this.attemptsAfter(one).some(hasRun),
    );
  }

  /** Among the entries of the run. */
  positionOf(one: Exchange): number {
    return this.#positions.get(one) ?? -1;
  }

  /** The same for all connections that a client has used for one command and its retries. */
  clientOf({ connection }: Exchange): number {
    return this.#clients.get(connection) ?? connection;
  }

  attemptsAfter(one: Exchange): Exchange[] {
    const later: Exchange[] = [];
    for (
      let next = this.retries.get(one);
      next !== undefined && later.length < MAX_ATTEMPTS;
      next = this.retries.get(next)
    )
      later.push(next);
    const last = this.#lastAttempts.get(one);
    return last === undefined || last === later.at(-1) ? later : [...later, last];
  }

  /** The command of the run without faults that it stands for: one with the same arguments, or else with the same name and key. */
  counterpartOf(one: Exchange): Exchange | undefined {
    this.#counterparts ??= this.#pair();
    return this.#counterparts.get(one);
  }

  #pair(): Map<Exchange, Exchange> {
    const pairs = new Map<Exchange, Exchange>();
    let others = this.baseline?.effective ?? [];
    for (const keyOf of [({ fingerprint }: Exchange) => fingerprint, signatureOf]) {
      const waiting = groupedBy(others.toReversed(), keyOf);
      for (const one of this.effective) {
        const other = pairs.has(one) ? undefined : waiting.get(keyOf(one))?.pop();
        if (other !== undefined) pairs.set(one, other);
      }
      const paired = new Set(pairs.values());
      others = others.filter((other) => !paired.has(other));
    }
    return pairs;
  }
}

export function groupedBy<Item>(items: readonly Item[], keyOf: (item: Item) => string): Map<string, Item[]> {
  const groups = new Map<string, Item[]>();
  for (const item of items) if (!groups.get(keyOf(item))?.push(item)) groups.set(keyOf(item), [item]);
  return groups;
}
