/** What every fault is for the test that made it: a handle that counts what it hit and ends it. */

import { BoundedLog } from '../../base/bounded-log.js';
import { type LimitOptions, limitOf } from '../../base/limit.js';
import { checkCalls } from '../../protocol/check-calls.js';
import { truncateFields } from '../events/truncation.js';
import type { FaultBook } from './fault-book.js';

/**
 * A fault in force. It ends with `dispose()`, with the block of a `using` declaration, or with `cluster.reset()`.
 *
 * @example
 * using fault = cluster.dropMessages({ type: 'PONG', probability: 0.5 });
 * await cluster.advance('10s');
 * expect(fault.hits).toBeGreaterThan(0);
 */
export class Fault<Hit = unknown> implements Disposable {
  static {
    checkCalls(Fault, 'fault.');
  }

  /** What it does, in words, as the timeline shows it. */
  readonly description: string;
  readonly #book: FaultBook;
  readonly #end: () => void;
  #hits = 0;
  readonly #log = new BoundedLog<Hit>({ entries: 10_000, bytes: 8_000_000, truncate: truncateFields });
  #active = true;

  /** @param end takes the fault out; called once. */
  constructor(book: FaultBook, description: string, end: () => void) {
    this.#book = book;
    this.description = description;
    this.#end = end;
    book.begin(this);
  }

  /** How often it took effect. */
  get hits(): number {
    return this.#hits;
  }

  /** The latest 10,000 hits, oldest first, without passwords. Beyond 8 MB, long values are truncated and then old hits dropped. */
  get log(): readonly Hit[] {
    return this.#log.entries;
  }

  /** False once it ended. */
  get isActive(): boolean {
    return this.#active;
  }

  /**
   * Resolves when it has taken effect that often. Waits for the clients in real time; virtual time is not moved.
   * @throws RedisTestClusterError TIMEOUT after `timeout` of real time (default '5s'), with the last events; STOPPED.
   */
  async whenHit(times = 1, options: LimitOptions = {}): Promise<void> {
    const call = 'whenHit()';
    await this.#book.when(
      () => this.#hits >= times,
      () => `${this.description}: ${times} hit(s), had ${this.#hits}`,
      limitOf(call, options),
    );
  }

  /** Ends the fault; what it held back goes on. Ending it twice does nothing. */
  dispose(): void {
    if (!this.#active) return;
    this.#active = false;
    this.#book.end(this, this.#end);
  }

  [Symbol.dispose](): void {
    this.dispose();
  }

  /** For the parts of the test kit: it took effect. */
  count(hit: Hit): void {
    this.#hits++;
    this.#log.add(hit);
  }
}
