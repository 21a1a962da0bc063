/** The time that code inside sees. It is the nodes' time, except while it is frozen. */
import { realMonotonicMs } from '../../server/io/natives.js';
import type { VirtualClock } from '../../server/time/virtual-clock.js';

/** A loop that waits by reading the clock gets one millisecond for this many reads, which is about real speed. */
const READS_PER_MS = 10_000;

/** performance.now() never goes back from one scope to the next. */
let latestMonotonicMs = 0;

export class ApplicationClock {
  #nodes: VirtualClock | null = null;
  /** The monotonic time minus the nodes' steady time. */
  #offsetMs = 0;
  /** The nodes' date minus the application's: time that has passed while it was frozen. */
  #lagMs = 0;
  /** The time while it is frozen, or has no nodes. */
  #still = { monotonicMs: 0, dateMs: 0 };
  #freezes = 0;
  #reads = 0;
  /** The monotonic time that a busy loop has reached. The nodes have yet to follow. */
  #reachedMs = 0;

  /** The clock of timers and of performance.now(), in whole milliseconds. */
  get monotonicMs(): number {
    return Math.max(this.#reachedMs, this.#baseMs);
  }

  get dateMs(): number {
    const baseMs = this.isRunning ? (this.#nodes?.nowMs() ?? 0) - this.#lagMs : this.#still.dateMs;
    return baseMs + this.aheadMs;
  }

  get originMs(): number {
    return this.dateMs - this.monotonicMs;
  }

  /** How far a busy loop has run ahead of the nodes. */
  get aheadMs(): number {
    return this.monotonicMs - this.#baseMs;
  }

  get isRunning(): boolean {
    return this.#nodes !== null && this.#freezes === 0;
  }

  readMonotonicMs(): number {
    this.#countRead();
    return this.monotonicMs;
  }

  readDateMs(): number {
    this.#countRead();
    return this.dateMs;
  }

  /** The event loop has turned, so no loop is waiting for the clock. */
  onTurn(): void {
    this.#reads = 0;
  }

  /** @param continues true: timers are pending, so the monotonic time goes on from where it stopped. */
  attach(nodes: VirtualClock, continues: boolean): void {
    const startMs = continues ? this.monotonicMs : Math.max(Math.ceil(realMonotonicMs()), latestMonotonicMs);
    this.#offsetMs = startMs - nodes.steadyMs();
    this.#lagMs = 0;
    this.#freezes = 0;
    this.#nodes = nodes;
  }

  detach(): void {
    this.#holdStill();
    this.#nodes = null;
    latestMonotonicMs = Math.max(latestMonotonicMs, this.monotonicMs);
  }

  /** Stops this clock while the nodes' clock goes on. @returns a function that restarts it. */
  freeze(): () => void {
    const nodes = this.#nodes;
    this.#holdStill();
    this.#freezes++;
    return () => {
      if (nodes === null || nodes !== this.#nodes || --this.#freezes > 0) return;
      this.#offsetMs = this.#still.monotonicMs - nodes.steadyMs();
      this.#lagMs = nodes.nowMs() - this.#still.dateMs;
    };
  }

  /** Sets the date to that of the nodes, as a time service does. Timers and the monotonic time do not move. */
  catchUp(): void {
    this.#lagMs = 0;
    if (this.#nodes !== null) this.#still.dateMs = this.#nodes.nowMs();
  }

  get #baseMs(): number {
    return this.isRunning ? (this.#nodes?.steadyMs() ?? 0) + this.#offsetMs : this.#still.monotonicMs;
  }

  #holdStill(): void {
    this.#still = { monotonicMs: this.monotonicMs, dateMs: this.dateMs };
  }

  #countRead(): void {
    if (++this.#reads % READS_PER_MS === 0) this.#reachedMs = this.monotonicMs + 1;
  }
}
