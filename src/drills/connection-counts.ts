/** The number of the clients' working connections at each call of a drill. */

export interface ConnectionCount {
  readonly atMs: number;
  /** On all data nodes. */
  readonly total: number;
  /** On the shard that has most. The total goes on growing for as long as cluster clients connect lazily. */
  readonly busiestShard: number;
}

export class ConnectionCounts {
  readonly #all: ConnectionCount[] = [];

  add(count: ConnectionCount): void {
    this.#all.push(count);
  }

  /** The counts since that time; the latest if there is none. */
  since(sinceMs: number): ConnectionCount[] {
    const counts = this.#all.filter(({ atMs }) => atMs >= sinceMs);
    return counts.length > 0 ? counts : this.#all.slice(-1);
  }

  /** The lowest count leaves out the connections that are only open for a request. */
  lowestSince(sinceMs: number, which: 'total' | 'busiestShard'): number {
    return this.since(sinceMs).reduce(
      (least, count) => Math.min(least, count[which]),
      Number.POSITIVE_INFINITY,
    );
  }
}
