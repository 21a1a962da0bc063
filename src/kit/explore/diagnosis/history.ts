/** The commands of a run as the application meant them: which ones are retries, and which command of the run without faults each one is. */
import { type Exchange, isExchange, type Run } from '../trace.js';

/** The command did not run, for a reason that a fault can cause. */
const REFUSALS =
  /^(?:MOVED|ASK|TRYAGAIN|CLUSTERDOWN|READONLY|UNBLOCKED|EXECABORT|NOSCRIPT|NOREPLICAS|OOM|LOADING|MASTERDOWN|NOGROUP)$/;
/** How many later commands that look alike are considered as its retry. */
const MAX_CANDIDATES = 16;

const histories = new WeakMap<Run, History>();

export function historyOf(run: Run): History {
  const history = histories.get(run) ?? new History(run);
  histories.set(run, history);
  return history;
}

export function isRefused({ errorCode }: Exchange): boolean {
  return REFUSALS.test(errorCode ?? '');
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
  /** Null in a replay. */
  readonly baseline: History | null;
  readonly #run: Run;
  readonly #positions: Map<unknown, number>;
  /** For a connection that has replaced another one of its client, the first one. */
  readonly #clients = new Map<number, number>();
  #counterparts: Map<Exchange, Exchange> | undefined;

  constructor(run: Run) {
    this.#run = run;
    this.#positions = new Map(run.entries.map((entry, position) => [entry, position]));
    this.baseline = run.baseline === null ? null : historyOf(run.baseline);
    this.sent = run.entries
      .filter(isExchange)
      .filter(({ name, role }) => name !== 'MULTI' && role !== 'queued' && role !== 'timer');
    const during = this.sent.filter(
      ({ phase, role }) => phase === 'during' && role !== 'push' && role !== 'housekeeping',
    );
    this.#findRetries(during);
    this.effective = during.filter(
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
      next !== undefined && later.length < MAX_CANDIDATES;
      next = this.retries.get(next)
    )
      later.push(next);
    return later;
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

  /**
   * Another client can send the very same command. So a retry needs a connection that can belong to the same client, and the
   * command must have been sent more often than without faults.
   */
  #findRetries(during: readonly Exchange[]): void {
    const { connections, failure } = this.#run;
    const openedAt = new Map(connections.map((life) => [life.number, life.openedAt]));
    const usual = this.baseline?.effective ?? [];
    const usualArguments = groupedBy(usual, ({ fingerprint }) => fingerprint);
    const usualKinds = groupedBy(usual, signatureOf);
    const alike = groupedBy(during, ({ fingerprint }) => fingerprint);
    const kinds = groupedBy(during, signatureOf);
    const spent = new Map<string, number>();
    // Counts say nothing about an action that did not get to its end.
    const isCountless = this.baseline === null || failure?.source === 'action' || failure?.source === 'hang';
    for (const first of during) {
      if (first.lost === null && !first.isLate && !isRefused(first) && first.reply !== null) continue;
      const isOnNew = (one: Exchange): boolean =>
        (openedAt.get(one.connection) ?? 0) >= this.positionOf(first);
      const isOnSame = (one: Exchange): boolean =>
        one.connection === first.connection && first.lost !== 'request';
      const isRedirected = (one: Exchange): boolean => one.node !== first.node;
      const candidatesIn = (group: readonly Exchange[] = []): Exchange[] => {
        const start = group.indexOf(first) + 1;
        return group.slice(start, start + MAX_CANDIDATES).filter((one) => !this.earlier.has(one));
      };
      const surplusOf = (key: string, group: readonly Exchange[] = [], expected = 1): number =>
        group.length - expected - (spent.get(key) ?? 0);
      const { fingerprint } = first;
      const signature = signatureOf(first);
      const same = candidatesIn(alike.get(fingerprint));
      const hasSurplus =
        this.baseline !== null &&
        surplusOf(fingerprint, alike.get(fingerprint), usualArguments.get(fingerprint)?.length) > 0;
      const mayBeSame = (one: Exchange): boolean => isOnNew(one) || isOnSame(one) || isRedirected(one);
      let retry: Exchange | undefined;
      // A pool retries on any of its connections.
      if (hasSurplus) retry = same.find(mayBeSame) ?? same.at(-1);
      else if (isCountless)
        retry = same.find(
          (one) =>
            isOnNew(one) ||
            isRedirected(one) ||
            (isOnSame(one) && (this.baseline === null || isRefused(first))),
        );
      // The application has built the command again, with a new timestamp or id.
      if (
        same.length === 0 &&
        surplusOf(
          signature,
          kinds.get(signature),
          usualKinds.get(signature)?.length ?? Number.POSITIVE_INFINITY,
        ) > 0
      )
        retry = candidatesIn(kinds.get(signature)).find(
          (one) => mayBeSame(one) && !usualArguments.has(one.fingerprint),
        );
      if (retry === undefined) continue;
      for (const key of [fingerprint, signature]) spent.set(key, (spent.get(key) ?? 0) + 1);
      this.earlier.set(retry, first);
      this.retries.set(first, retry);
      if (isOnNew(retry)) this.#clients.set(retry.connection, this.clientOf(first));
    }
  }
}

function signatureOf({ id, signatures }: Exchange): string {
  return id?.signature ?? (signatures[0] as string);
}

export function groupedBy<Item>(items: readonly Item[], keyOf: (item: Item) => string): Map<string, Item[]> {
  const groups = new Map<string, Item[]>();
  for (const item of items) if (!groups.get(keyOf(item))?.push(item)) groups.set(keyOf(item), [item]);
  return groups;
}
