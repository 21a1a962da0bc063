/** Starts the calls of a drill at a steady interval, also while the outage runs beside them. */

import { unlessCancelled } from '../api/calls/cancellation.js';
import type { Kit } from '../kit/components/kit.js';
import { type RealTimer, startRefedClientTimer } from '../runtime/natives.js';

/** The interval during a long outage. */
const SPARSE_MS = 10_000;

export class Pace {
  readonly everyMs: number;
  readonly #kit: Kit;
  readonly #startCall: () => void;
  /** The pending calls of waitFor(). */
  readonly #waits = new Set<{ check(): void; fail(error: unknown): void }>();
  #sparseUntilMs = Number.NEGATIVE_INFINITY;

  constructor(kit: Kit, everyMs: number, startCall: () => void) {
    this.#kit = kit;
    this.everyMs = everyMs;
    this.#startCall = startCall;
  }

  /**
   * Starts a call, and waits for one interval. In virtual time that is an advance(), so the runner's timeouts do not
   * count the time.
   */
  async step(): Promise<void> {
    this.#startCall();
    const sparseMs = Math.min(SPARSE_MS, this.#sparseUntilMs - this.#kit.time.now());
    await this.sleep(Math.max(this.everyMs, sparseMs));
    for (const { check } of this.#waits) check();
  }

  /** Goes on calling until the work has ended. If the drill is cancelled, it ends only after the work has stopped. */
  async during<Result>(work: Promise<Result>): Promise<Result> {
    let hasEnded = false;
    const onEnd = (): void => {
      hasEnded = true;
    };
    const ended = work.then(onEnd, onEnd);
    try {
      while (!hasEnded) await this.step();
    } catch (error) {
      for (const { fail } of this.#waits) fail(error);
      await ended;
      throw error;
    }
    return await work;
  }

  /**
   * Waits for something that may never happen, as part of the work of during().
   * @returns false if it has not happened at the end of the first interval after the limit.
   */
  async waitFor(event: Promise<unknown>, limitMs: number): Promise<boolean> {
    const { time } = this.#kit;
    const deadlineMs = time.now() + limitMs;
    let forget = (): unknown => undefined;
    const waiting = new Promise<boolean>((resolve, fail) => {
      const wait = { check: () => time.now() >= deadlineMs && resolve(false), fail };
      this.#waits.add(wait);
      forget = () => this.#waits.delete(wait);
      event.then(() => resolve(true), fail);
    });
    return await unlessCancelled(waiting).finally(forget);
  }

  /** On real servers, advance() would only age the keys. */
  async sleep(durationMs: number): Promise<void> {
    const kit = this.#kit;
    if (kit.backend.capabilities.has('virtual-time')) return await kit.time.advance(durationMs);
    let timer: RealTimer | undefined;
    const due = new Promise<void>((resolve) => {
      timer = startRefedClientTimer(durationMs, resolve);
    });
    await unlessCancelled(due, () => timer?.cancel());
    kit.assertRunning();
  }

  /** Sleeps, with fewer calls meanwhile. */
  sleepLong(durationMs: number): Promise<void> {
    this.#sparseUntilMs = this.#kit.time.now() + durationMs;
    return this.sleep(durationMs);
  }
}
