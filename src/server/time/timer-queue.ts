/**
 * Orders timers by due time, and then by rank or the order of scheduling. It is a binary heap, so that a
 * thousand nodes can share one queue.
 */
import type { Timer } from './clock.js';

export class QueuedTimer implements Timer {
  dueAtMs: number;
  readonly sequence: number;
  readonly isHeartbeat: boolean;
  /** The callback; null once the timer is cancelled. */
  run: (() => void) | null;

  constructor(dueAtMs: number, sequence: number, isHeartbeat: boolean, run: () => void) {
    this.dueAtMs = dueAtMs;
    this.sequence = sequence;
    this.isHeartbeat = isHeartbeat;
    this.run = run;
  }

  cancel(): void {
    this.run = null;
  }
}

/** How many finished timers may stay in the due list before it is compacted. */
const MAX_DONE = 1024;

/** The sequence number of rank 0. Ranked timers sort before all others of their millisecond. */
const FIRST_RANK = -(2 ** 30);

const DONE = new QueuedTimer(0, -1, false, () => undefined);
DONE.cancel();

export class TimerQueue {
  readonly #heap: QueuedTimer[] = [];
  /** Timers that were already due when added, in order. Most messages between nodes arrive immediately, and so bypass the heap. */
  #due: QueuedTimer[] = [];
  #firstDue = 0;
  #nextSequence = 0;

  add(dueAtMs: number, run: () => void, isHeartbeat = false, rank?: number): QueuedTimer {
    const sequence = rank === undefined ? this.#nextSequence++ : FIRST_RANK + rank;
    const timer = new QueuedTimer(dueAtMs, sequence, isHeartbeat, run);
    const heap = this.#heap;
    let hole = heap.length;
    heap.push(timer);
    while (hole > 0) {
      const parentIndex = (hole - 1) >> 1;
      const parent = heap[parentIndex] as QueuedTimer;
      if (!isBefore(timer, parent)) break;
      heap[hole] = parent;
      hole = parentIndex;
    }
    heap[hole] = timer;
    return timer;
  }

  /** As add(), for a timer that is due now. Due times must not decrease between calls. */
  addDue(dueAtMs: number, run: () => void, isHeartbeat: boolean): QueuedTimer {
    const timer = new QueuedTimer(dueAtMs, this.#nextSequence++, isHeartbeat, run);
    this.#due.push(timer);
    return timer;
  }

  /** The earliest timer that still waits, or null. */
  peek(): QueuedTimer | null {
    const due = this.#peekDue();
    const waiting = this.#peekHeap();
    return due === null || (waiting !== null && isBefore(waiting, due)) ? waiting : due;
  }

  #peekDue(): QueuedTimer | null {
    while (this.#firstDue < this.#due.length) {
      const first = this.#due[this.#firstDue] as QueuedTimer;
      if (first.run !== null) return first;
      this.#removeFirstDue();
    }
    return null;
  }

  #removeFirstDue(): void {
    // Release the callback now: garbage collection is slower when messages outlive their delivery.
    this.#due[this.#firstDue++] = DONE;
    if (this.#firstDue < this.#due.length && this.#firstDue < MAX_DONE) return;
    // Reuse the array if it is finished and short. Otherwise copy its remaining timers.
    if (this.#firstDue === this.#due.length && this.#due.length < MAX_DONE) this.#due.length = 0;
    else this.#due = this.#due.slice(this.#firstDue);
    this.#firstDue = 0;
  }

  #peekHeap(): QueuedTimer | null {
    const heap = this.#heap;
    while (heap.length > 0) {
      const first = heap[0] as QueuedTimer;
      if (first.run !== null) return first;
      this.#removeFirst();
    }
    return null;
  }

  /** Takes the earliest timer that still waits out of the queue. */
  pop(): QueuedTimer | null {
    const first = this.peek();
    if (first === null) return null;
    if (first === this.#due[this.#firstDue]) this.#removeFirstDue();
    else this.#removeFirst();
    return first;
  }

  /**
   * The due time of the earliest timer that is not a periodic heartbeat; infinity if there is none. Takes
   * linear time.
   */
  get nextEventMs(): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const timers of [this.#heap, this.#due])
      for (const { run, isHeartbeat, dueAtMs } of timers)
        if (run !== null && !isHeartbeat && dueAtMs < nextMs) nextMs = dueAtMs;
    return nextMs;
  }

  delayHeartbeats(durationMs: number): void {
    for (const timer of this.#due.splice(0)) if (timer.run !== null) this.#heap.push(timer);
    this.#firstDue = 0;
    for (const timer of this.#heap) if (timer.isHeartbeat) timer.dueAtMs += durationMs;
    // A sorted array is a valid heap.
    this.#heap.sort((a, b) => (isBefore(a, b) ? -1 : 1));
  }

  /** Moves all due times. */
  shift(byMs: number): void {
    for (const timer of this.#heap) timer.dueAtMs += byMs;
    for (const timer of this.#due) if (timer !== DONE) timer.dueAtMs += byMs;
  }

  clear(): void {
    for (const timers of [this.#heap, this.#due]) {
      for (const timer of timers) timer.cancel();
      timers.length = 0;
    }
    this.#firstDue = 0;
  }

  #removeFirst(): void {
    const heap = this.#heap;
    const last = heap.pop() as QueuedTimer;
    const size = heap.length;
    if (size === 0) return;
    let hole = 0;
    for (;;) {
      let child = 2 * hole + 1;
      if (child >= size) break;
      if (child + 1 < size && isBefore(heap[child + 1] as QueuedTimer, heap[child] as QueuedTimer)) child++;
      if (!isBefore(heap[child] as QueuedTimer, last)) break;
      heap[hole] = heap[child] as QueuedTimer;
      hole = child;
    }
    heap[hole] = last;
  }
}

function isBefore(a: QueuedTimer, b: QueuedTimer): boolean {
  return a.dueAtMs < b.dueAtMs || (a.dueAtMs === b.dueAtMs && a.sequence < b.sequence);
}
