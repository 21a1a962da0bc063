/**
 * Lets the only busy thread of a run jump to its own timers without asking, while it holds the launcher's
 * lease. launcher/clock-lease.ts has the rule.
 */
import type { Journal } from './journal.js';
import type { SkippedTimeFile } from './offset-file.js';
import { type ClockLeaseTerms, MIN_GAP_MS, machineClockMs, type ThreadStatus } from './protocol.js';
import { ThreadSleep } from './thread-sleep.js';

const { parse } = JSON;

interface Lease {
  readonly text: string;
  readonly endMs: number;
  readonly others: readonly ThreadSleep[];
}

export class LeaseHolder {
  readonly #id: string;
  readonly #file: SkippedTimeFile;
  readonly #journal: Journal;
  /** Whether the journal has got an entry since the last call, which the launcher may have to read. */
  #hasNews = false;
  #lease: Lease | null = null;

  constructor(id: string, file: SkippedTimeFile, journal: Journal) {
    this.#id = id;
    this.#file = file;
    this.#journal = journal;
    journal.onEntry(() => {
      this.#hasNews = true;
    });
  }

  /**
   * Jumps to the thread's next timer, if the launcher would do the same after this status.
   * @param offsetMs what the thread's clock adds to real time.
   * @returns false if the launcher must get the status instead.
   */
  jump({ isActive, isLasting, sockets, hasPrinted, nextMs }: ThreadStatus, offsetMs: number): boolean {
    const isUnseen = isActive && isLasting && sockets.length === 0 && !hasPrinted;
    if (isUnseen && nextMs !== null && this.#jumpTo(nextMs, offsetMs)) return true;
    for (const other of this.#lease?.others ?? []) other.close();
    this.#lease = null;
    this.#hasNews = false;
    return false;
  }

  #jumpTo(nextMs: number, offsetMs: number): boolean {
    const file = this.#file;
    this.#lease ??= this.#readLease();
    if (this.#lease === null || nextMs > this.#lease.endMs) return false;
    this.#journal.catchUp();
    if (this.#hasNews) return false;
    // A thread that wakes from here on waits for the jump. One that has woken earlier is still awake, or has
    // woken the launcher, which in turn is still awake or has ended the lease. So the order matters.
    file.lock();
    const isAlone = this.#lease.others.every(({ isAsleep }) => isAsleep) && file.lease === this.#lease.text;
    const gapMs = Math.ceil(nextMs - machineClockMs() - offsetMs);
    const byMs = isAlone && gapMs >= MIN_GAP_MS ? gapMs : 0;
    if (byMs > 0) file.history.addOffset(offsetMs + byMs - this.#journal.dateBackMs);
    file.publish(file.askedMs + file.unaskedMs + byMs, file.unaskedMs);
    return byMs > 0;
  }

  #readLease(): Lease | null {
    const text = this.#file.lease;
    if (text === '') return null;
    try {
      const { holder, endMs, others } = parse(text) as ClockLeaseTerms;
      return holder === this.#id
        ? { text, endMs, others: others.map((task) => new ThreadSleep(task)) }
        : null;
    } catch {
      // The launcher is still writing it.
      return null;
    }
  }
}
