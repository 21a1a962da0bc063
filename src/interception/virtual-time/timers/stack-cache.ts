/**
 * Caches the stack traces of timers that are set repeatedly, because capturing a stack is most of what a
 * timer costs. For a loop that always sleeps at the same line, the whole stack is cached. For a timer with
 * many callers, such as a client's timeout for each command, the cached stack shows only where the timer is
 * set.
 */
import { type CallSites, copyCallSite, isUserlandFrame } from '../../../runtime/call-sites.js';

/**
 * Once a test has set this many timers with one callback, their stack trace is reused instead of captured.
 * Callbacks of the test runner are excepted.
 */
const KNOWN_AFTER = 100;
/**
 * This many timers in a row with the same callback, delay and call site count as a loop, once their delay has
 * passed.
 */
const LOOP_AFTER = 20;
/**
 * One in this many timers of a loop has its stack captured and compared with the loop's. It is a prime, so
 * that a second loop that alternates with the first is not always missed.
 */
const CHECK_EVERY = 61;
/** The most delays that are tracked per callback, because random delays would fill the table of loops. */
const MAX_DELAYS = 1000;
/**
 * Sleeps cannot be told apart by their callbacks. Beyond this many at one instant, their stacks are not
 * captured.
 */
const SLEEPS_AT_ONCE = 1000;

interface NewTimer {
  /**
   * The source text of the timer's callback, which identifies it, since each timer may have a closure of its
   * own.
   */
  readonly source: string;
  readonly delayMs: number;
  readonly nowMs: number;
}

interface Loop {
  readonly place: string;
  sites: CallSites;
  readonly firstDueMs: number;
  count: number;
}

interface Callback {
  /**
   * Whether the callback is native code. All bound functions, and those that resolve a promise, have the same
   * text.
   */
  readonly isNative: boolean;
  /** The loops that set this callback, by delay. Null marks a delay that the test runner uses. */
  readonly loops: Map<number, Loop | null>;
  count: number;
  setter?: CallSites;
}

export class TimerStackCache {
  readonly #callbacks = new Map<string, Callback>();
  #sleeps = { atMs: 0, count: 0 };

  /**
   * Returns a cached stack trace for a new timer, or undefined if it has to be captured.
   * @param needsSetter whether the exact line that sets the timer matters, so that the stack of a loop with
   * the same callback and delay must not be reused.
   */
  sitesOf({ source, delayMs, nowMs }: NewTimer, needsSetter: boolean): CallSites | undefined {
    const callback = this.#callbackOf(source);
    const loop = needsSetter ? null : callback.loops.get(delayMs);
    if (loop && loop.count >= LOOP_AFTER && nowMs >= loop.firstDueMs) {
      if (loop.count % CHECK_EVERY === 0) return undefined;
      loop.count++;
      return loop.sites;
    }
    if (!callback.isNative) return callback.setter;
    if (this.#sleeps.atMs !== nowMs) this.#sleeps = { atMs: nowMs, count: 0 };
    return ++this.#sleeps.count > SLEEPS_AT_ONCE ? [] : undefined;
  }

  add({ source, delayMs, nowMs }: NewTimer, sites: CallSites, isOfRunner: boolean): void {
    const callback = this.#callbackOf(source);
    callback.count = isOfRunner ? Number.NEGATIVE_INFINITY : callback.count + 1;
    if (callback.count === KNOWN_AFTER)
      callback.setter = sites.slice(0, sites.findIndex(isUserlandFrame) + 1);
    const { loops } = callback;
    if (isOfRunner) loops.set(delayMs, null);
    const loop = loops.get(delayMs);
    if (loop === null || (loop === undefined && loops.size >= MAX_DELAYS)) return;
    const place = placeOf(sites);
    if (loop?.place !== place)
      loops.set(delayMs, { place, sites: [], firstDueMs: nowMs + delayMs, count: 1 });
    else if (++loop.count === LOOP_AFTER) loop.sites = sites.map(copyCallSite);
  }

  #callbackOf(source: string): Callback {
    let callback = this.#callbacks.get(source);
    if (callback === undefined) {
      callback = { isNative: source.endsWith('[native code] }'), loops: new Map(), count: 0 };
      this.#callbacks.set(source, callback);
    }
    return callback;
  }
}

/** The two frames that a list of pending timers shows: the one that has set the timer, and the first in the user's own code. */
function placeOf(sites: CallSites): string {
  const setter = sites.find(isUserlandFrame);
  const own = sites.find((site) => isUserlandFrame(site) && !site.getFileName()?.includes('node_modules'));
  return [setter, own].map((site) => `${site?.getFileName()}:${site?.getPosition()}`).join();
}
