/** The lists in which Node.js keeps its timers, one for each duration: lib/internal/timers.js, 20 to 24. */
import { clearTimeout, setTimeout } from 'node:timers';
import type { Patches } from '../patches.js';

/** The longest delay of a timer. Programs use it to stay alive, and do not wait for it. */
const NEVER_MS = 2 ** 31 - 1;
/** Node.js has taken an empty list out of its heap by this long after the list's expiry. */
const FORGET_MS = 1000;
/** Yarn's Plug'n'Play starts a timer of this duration when it opens the archive of this package. */
const YARN_ARCHIVE_MS = 5000;

interface Timer extends NodeJS.Timeout {
  _idleNext: Timer | List;
  _idlePrev: Timer | List;
  /** On the clock of libuv. */
  _idleStart: number;
  _idleTimeout: number;
  readonly _repeat: number | null;
  readonly _destroyed: boolean;
}

/** `TimersList`. Its timers form a ring with it, and `_idlePrev` is the oldest. */
interface List {
  readonly _idleNext: Timer | List;
  readonly _idlePrev: Timer | List;
  readonly msecs: number;
  readonly priorityQueuePosition: number;
  expiry: number;
}

/** Times are on the clock that the constructor was given, and infinite if there is no such timer. */
export interface UpcomingTimers {
  readonly nextMs: number;
  /** When the last timer is due that keeps the process alive and does not repeat. Negative infinity if there is none. */
  readonly goalMs: number;
  /** Whether any timer keeps the process alive. */
  readonly isAwaited: boolean;
}

/** Makes the timers of a thread older. They stay with Node.js, so they keep their order and all their methods. */
export class TimerLists {
  /** Why the timers cannot be aged: their fields are unknown, or some were started before this object. Null if they can. */
  readonly doubt: 'unknown' | 'earlier' | null;
  /** These count only real time: they are not aged, and do not limit a jump. */
  held: ReadonlySet<object> = new Set();
  readonly #lists = new Map<number, List>();
  readonly #nowMs: () => number;
  /** Our clock minus that of libuv. */
  readonly #baseMs: number;
  /** A timer of 0 ms, which only Node.js itself can have. When it has run, Node.js looks at all lists again. */
  readonly #kick: Timer;
  #afterKick: (() => void) | null = null;
  /** The ageing since the last kick. Node.js still has the lists that have expired only through it, and reuses them. */
  #unseenMs = 0;

  /** @param nowMs a real monotonic clock. */
  constructor(patches: Patches, nowMs: () => number) {
    const lists = this.#lists;
    const kick = setTimeout(() => this.#onKick(), NEVER_MS).unref() as Timer;
    this.#nowMs = nowMs;
    this.#kick = kick;
    this.#baseMs = nowMs() - kick._idleStart;
    const list = Object(kick._idleNext) as List;
    const isKnown = list.msecs === NEVER_MS && list.expiry === kick._idleStart + NEVER_MS;
    // Our list expires last, so its position in the heap is the number of lists.
    const count = list.priorityQueuePosition;
    const earlier = isKnown && count > 1 ? existingList(YARN_ARCHIVE_MS) : null;
    if (earlier !== null) lists.set(earlier.msecs, earlier);
    this.doubt = isKnown ? (count === lists.size + 1 ? null : 'earlier') : 'unknown';
    if (this.doubt === null) {
      lists.set(NEVER_MS, list);
      // The constructor of a list assigns this field.
      const set = function (this: List, value: number): void {
        Object.defineProperty(this, 'msecs', { value, writable: true, enumerable: true });
        lists.set(value, this);
      };
      patches.replace('TimersList.msecs', { set }, Object.getPrototypeOf(list));
      kick._idleTimeout = 0;
      kick.refresh();
      if (!lists.has(0)) this.doubt = 'unknown';
    }
    if (this.doubt !== null) clearTimeout(kick);
  }

  /** Empty lists are aged too, because they stay in the heap of Node.js, whose order must hold. Call rearm() afterwards. */
  age(byMs: number): void {
    this.#unseenMs += byMs;
    this.#ageAll(byMs);
    for (const timer of this.held) postpone(timer as Timer, byMs);
  }

  /** Makes every timer fire later. libuv still wakes at the old time, and Node.js then schedules the timers again. */
  delay(byMs: number): void {
    this.#ageAll(-byMs);
  }

  #ageAll(byMs: number): void {
    for (const list of this.#lists.values()) {
      list.expiry -= byMs;
      for (let timer = list._idleNext; timer !== list; timer = timer._idleNext)
        (timer as Timer)._idleStart -= byMs;
    }
  }

  get pending(): object[] {
    const timers: object[] = [];
    for (const list of this.#lists.values())
      for (let timer = list._idleNext; timer !== list; timer = timer._idleNext) timers.push(timer);
    return timers;
  }

  /** @param then is called in the turn of the event loop in which the timers that are due run. */
  rearm(then: (() => void) | null): void {
    if (this.doubt !== null) {
      then?.();
      return;
    }
    this.#afterKick = then;
    this.#kick.refresh();
  }

  #onKick(): void {
    this.#unseenMs = 0;
    this.#afterKick?.();
  }

  get outlook(): UpcomingTimers {
    const outlook = { nextMs: Number.POSITIVE_INFINITY, goalMs: Number.NEGATIVE_INFINITY, isAwaited: false };
    const oldMs = this.#nowMs() - this.#baseMs - this.#unseenMs - FORGET_MS;
    for (const [durationMs, list] of this.#lists) {
      if (list._idlePrev === list && list.expiry < oldMs) this.#lists.delete(durationMs);
      if (list._idlePrev === list || durationMs === 0) continue;
      const dueMs = (timer: Timer): number => timer._idleStart + durationMs + this.#baseMs;
      let oldest = list._idlePrev;
      while (this.held.has(oldest)) oldest = oldest._idlePrev;
      if (oldest !== list) outlook.nextMs = Math.min(outlook.nextMs, dueMs(oldest as Timer));
      for (
        let timer = list._idleNext as Timer;
        durationMs < NEVER_MS && (timer as Timer | List) !== list;
        timer = timer._idleNext as Timer
      ) {
        if (!timer.hasRef()) continue;
        outlook.isAwaited = true;
        if (timer._repeat !== null) continue;
        outlook.goalMs = Math.max(outlook.goalMs, dueMs(timer));
        break;
      }
    }
    return outlook;
  }
}

/** A list can only be reached through one of its timers. @returns null if no other timer has this duration. */
function existingList(durationMs: number): List | null {
  const probe = setTimeout(() => undefined, durationMs) as Timer;
  const [list, older] = [probe._idlePrev as List, probe._idleNext];
  clearTimeout(probe);
  return older === list ? null : list;
}

/** A list is sorted by start, so the timer starts again in the list of its remaining time. */
function postpone(timer: Timer, byMs: number): void {
  // A timer that is about to fire has left its list.
  if (timer._destroyed || timer._idleNext === null) return;
  const dueMs = timer._idleStart + timer._idleTimeout + byMs;
  timer.refresh();
  timer._idleTimeout = Math.max(0, dueMs - timer._idleStart);
  timer.refresh();
}
