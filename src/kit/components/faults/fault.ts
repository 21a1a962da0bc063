/** The handle of a fault: it counts the hits and ends the fault. */

import type { PendingCalls } from '../../../api/calls/pending-calls.js';
import { checkCalls } from '../../../api/check-calls.js';
import { supportDiffCopies } from '../../../api/diff-copies.js';
import { BoundedLog } from '../../../base/bounded-log.js';
import { type LimitOptions, timeoutOptionMs } from '../../../base/timeout-option.js';
import { countWithNoun } from '../../../base/words.js';
import { truncateFields } from '../events/truncation.js';
import { markFaultChecked } from './checked-faults.js';

/** The interface through which a fault registers with its deployment, and waits for hits. */
export interface FaultRegistry {
  /** @internal */
  readonly calls: PendingCalls;
  begin(fault: Fault): void;
  end(fault: Fault, remove: () => void): void;
  when(condition: () => boolean, what: () => string, timeoutMs?: number): Promise<void>;
}

/**
 * An active fault. It ends with `dispose()`, at the end of a `using` block, or with `heal()` or `reset()`.
 * @example
 * using fault = cluster.dropMessages({ type: 'PONG', probability: 0.5 });
 * await cluster.advance('10s');
 * expect(fault.hits).toBeGreaterThan(0);
 */
export class Fault<Hit = unknown> implements Disposable {
  static {
    checkCalls(Fault, 'fault.', (fault) => fault.#registry.calls);
  }

  /** What the fault does, as the timeline shows it. */
  readonly description: string;
  readonly #registry: FaultRegistry;
  readonly #end: () => void;
  #hits = 0;
  readonly #log = new BoundedLog<Hit>({ entries: 10_000, bytes: 8_000_000, truncate: truncateFields });
  #active = true;

  /** @internal `end` removes the fault and is called once. */
  constructor(registry: FaultRegistry, description: string, end: () => void) {
    this.#registry = registry;
    this.description = description;
    this.#end = end;
    supportDiffCopies(this);
    registry.begin(this);
  }

  /** @internal Reads `hits` for a report, which does not count as a check by the test. */
  static hitsOf(fault: Fault): number {
    return fault.#hits;
  }

  /** How often the fault has triggered. */
  get hits(): number {
    markFaultChecked(this);
    return this.#hits;
  }

  /** At least the latest 10,000 hits, oldest first, without passwords. Beyond 8 MB, long values are truncated and then old hits dropped. */
  get log(): readonly Hit[] {
    markFaultChecked(this);
    return [...this.#log.entries];
  }

  /** False once the fault has ended. */
  get isActive(): boolean {
    return this.#active;
  }

  /**
   * Waits in real time until the fault has triggered `times` times. It does not fast-forward.
   * @throws RedisTestClusterError TIMEOUT after `timeout` (default '5s'), with the last events; STOPPED.
   */
  async whenHit(times = 1, options: LimitOptions = {}): Promise<void> {
    const call = 'whenHit()';
    markFaultChecked(this);
    await this.#registry.when(
      () => this.#hits >= times,
      () => `${this.description}: ${countWithNoun(times, 'hit')}, had ${this.#hits}`,
      timeoutOptionMs(call, options),
    );
  }

  /** Ends the fault and delivers what it held. Calling it again has no effect. */
  dispose(): void {
    if (!this.#active) return;
    this.#active = false;
    this.#registry.end(this, this.#end);
  }

  [Symbol.dispose](): void {
    this.dispose();
  }

  /** @internal Records a hit. */
  count(hit: Hit): void {
    this.#hits++;
    this.#log.add(hit);
  }
}
