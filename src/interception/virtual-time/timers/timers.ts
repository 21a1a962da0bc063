/**
 * The timers of code inside virtual time. setTimeout() is not replaced: each timer of Node.js that is created
 * in virtual time is taken over, which also covers captured functions, node:timers/promises,
 * AbortSignal.timeout() and socket timeouts.
 */
import { isCancelled } from '../../../api/calls/cancellation.js';
import type { RunnerTimerKind } from '../../../runners/adapter.js';
import { isFromEarlierTestFile } from '../../../runners/earlier-files.js';
import { runnerTimerKindOf } from '../../../runners/runners.js';
import { type CallSites, captureCallSites, copyCallSite, stackOf } from '../../../runtime/call-sites.js';
import { isConnectionsCheckTimer } from '../../../runtime/internals/http.js';
import { beforeNextPoll, DetachedTimeout, RunningTimeout } from '../../../runtime/internals/timers.js';
import { isOwnTimer, outsideVirtualTime, realSetImmediate } from '../../../runtime/natives.js';
import { SavedAsyncContext } from '../../../runtime/saved-context.js';
import { type QueuedTimer, TimerQueue } from '../../../server/time/timer-queue.js';
import type { ApplicationClock } from '../application-clock.js';
import { CallbackOrder } from './callback-order.js';
import type { ReconnectTimers } from './reconnect-timers.js';
import type { TimerStackCache } from './stack-cache.js';

/** Frames to keep: enough to get from a client's internals to its caller. */
const STACK_FRAMES = 16;
/** Cleared timers are dropped when they come due, or when there are this many more timers than at the last sweep. */
const SWEEP_AFTER = 1024;
/**
 * How often overdue timers may fire in one turn of the event loop. An interval that blocks for longer than
 * its period is always overdue, and must not keep the event loop from turning.
 */
const PASSES_PER_TURN = 2;

export interface PendingTimer {
  readonly remainingMs: number;
  readonly delayMs: number;
  readonly repeats: boolean;
  readonly hasRef: boolean;
  readonly stack: string;
}

/** Where a timer was set. */
interface Origin {
  readonly context: SavedAsyncContext;
  readonly sites: CallSites;
}

/** The async hook that saw the timer. */
type Hook = (...args: never[]) => void;

interface Entry extends Origin {
  readonly resource: object;
  readonly timeout: DetachedTimeout;
  /** Whether this is the interval with which Node.js checks the connections of an HTTP server. */
  readonly isCheck: boolean;
  queued: QueuedTimer | null;
}

export class VirtualTimers {
  /** The longest delay of a setTimeout() since this was last set to 0. */
  longestMs = 0;
  /** Called for the timers of the test runner, which stay real. */
  onRunnerTimer: ((resource: object, kind: RunnerTimerKind) => void) | undefined;
  /** Called when one of the application's timers comes due. This library's own timers do not count. */
  onDue: (() => void) | undefined;
  /** Called for each timer that is due. @returns true to hold it back until `fire` is called. */
  delayer:
    | ((timer: { resource: object; delayMs: number; site: string }, fire: () => void) => boolean)
    | null = null;
  /**
   * The cache of timer stacks. If null, every timer captures its whole stack, which an exploration needs for
   * its report.
   */
  known: TimerStackCache | null = null;
  /**
   * While these HTTP servers are idle, their connection checks are suspended. Null: the checks always run.
   */
  httpServers: { readonly areIdle: boolean } | null = null;
  readonly reconnects: ReconnectTimers;
  readonly earlyPhases = new CallbackOrder();
  readonly #clock: ApplicationClock;
  readonly #inside: (run: () => void) => void;
  readonly #entries = new Map<object, Entry>();
  readonly #queue = new TimerQueue();
  readonly #byQueued = new Map<QueuedTimer, Entry>();
  #sweepAt = SWEEP_AFTER;
  /** The timers that have left the queue and fire in the next turn. */
  readonly #firing = new Map<Entry, () => void>();
  /** The suspended connection checks of idle HTTP servers, with the time at which each has last run. */
  readonly #suspendedChecks = new Map<Entry, number>();
  #hasOverdue = false;
  /** The number of passes over the overdue timers in this turn of the event loop. */
  #passes = 0;
  /**
   * The timers that run in real time between two periods of virtual time, such as two inVirtualTime() calls.
   */
  readonly #released = new Map<object, { readonly origin: Origin; readonly remainingMs?: number }>();

  constructor(clock: ApplicationClock, inside: (run: () => void) => void, reconnects: ReconnectTimers) {
    this.reconnects = reconnects;
    this.#clock = clock;
    this.#inside = inside;
  }

  /** Takes over a timer that Node.js is creating. */
  adopt(resource: object, hook: Hook): void {
    const origin = this.#originOf(resource, hook);
    if (origin === null) return;
    this.#clock.syncWithRealTime();
    const { timeout } = this.#add(resource, origin);
    if (!timeout.repeats) this.longestMs = Math.max(this.longestMs, timeout.delayMs);
    if (this.#entries.size >= this.#sweepAt) this.#sweep();
  }

  /**
   * Remembers a real timer that is set between two periods of virtual time, so that the next period can take
   * it over.
   */
  adoptLater(resource: object, hook: Hook): void {
    const origin = this.#originOf(resource, hook);
    if (origin !== null) this.#released.set(resource, { origin });
    if (this.#released.size < this.#sweepAt) return;
    for (const one of this.#released.keys())
      if (!new RunningTimeout(one).isPending) this.#released.delete(one);
    this.#sweepAt = 2 * this.#released.size + SWEEP_AFTER;
  }

  /** Captures where a timer was set; null for a timer that must stay real. */
  #originOf(resource: object, hook: Hook): Origin | null {
    // Timers of code whose test has ended stay real, so that they do not slow down the next test's clock.
    if (!DetachedTimeout.canDetach(resource) || isCancelled()) return null;
    if (isFromEarlierTestFile(DetachedTimeout.callbackOf(resource))) return null;
    const delayMs = DetachedTimeout.delayOf(resource);
    const source = this.known === null ? '' : DetachedTimeout.sourceOf(resource);
    const timer = { source, delayMs, nowMs: this.#clock.monotonicMs };
    const known = this.known?.sitesOf(timer, this.reconnects.mayPostpone(delayMs));
    if (known !== undefined) return { context: new SavedAsyncContext(), sites: known };
    const sites = captureCallSites(hook, STACK_FRAMES);
    const kind = runnerTimerKindOf(sites);
    this.known?.add(timer, sites, kind !== null);
    if (kind === null) return { context: new SavedAsyncContext(), sites };
    this.onRunnerTimer?.(resource, kind);
    return null;
  }

  /** Time until the next timer is due; infinite when there is none. */
  get msToNext(): number {
    const dueAtMs = this.#peek()?.queued?.dueAtMs ?? Number.POSITIVE_INFINITY;
    return Math.max(0, dueAtMs - this.#clock.monotonicMs);
  }

  /** Whether this timer has been taken over, and has neither fired nor been cleared. */
  has(resource: object): boolean {
    return this.#entries.get(resource)?.timeout.isCleared === false;
  }

  /** The pending timers, earliest first. */
  get pending(): PendingTimer[] {
    this.#sweep();
    return [...this.#entries.values()]
      .filter(({ resource }) => !isOwnTimer(resource))
      .map((entry) => {
        const { delayMs, repeats, hasRef } = entry.timeout;
        return {
          remainingMs: this.#remainingMs(entry),
          delayMs,
          repeats,
          hasRef,
          stack: entry.sites.length === 0 ? '' : stackOf(entry.sites),
        };
      })
      .sort((one, other) => one.remainingMs - other.remainingMs);
  }

  /**
   * Runs the due timers in the next turn of the event loop, each with its microtasks.
   * @returns whether there are any.
   */
  fireDue(): boolean {
    if (this.msToNext > 0) return false;
    for (const entry of this.#takeDue()) {
      if (!entry.isCheck && !isOwnTimer(entry.resource)) this.onDue?.();
      const { queued } = entry;
      const fire = (): void => {
        if (entry.queued === queued) this.#fire(entry);
      };
      const soon = (run: () => void): void =>
        entry.context.runInAsyncScope(() => this.#inside(() => realSetImmediate(run)));
      const { delayer } = this;
      if (delayer === null) this.#firing.set(entry, fire);
      if (delayer === null)
        soon(() => {
          if (entry.queued === queued) this.earlyPhases.begin();
          fire();
        });
      else
        soon(() => {
          const { resource, timeout, sites } = entry;
          if (entry.queued !== queued || timeout.isCleared) fire();
          else if (!delayer({ resource, delayMs: timeout.delayMs, site: stackOf(sites) }, () => soon(fire)))
            fire();
        });
    }
    return true;
  }

  /**
   * Takes the due timers in the order of Node.js. It keeps a list for each delay, and after a stall it fires
   * all that is due in one list before it turns to the next.
   */
  #takeDue(): Entry[] {
    const due: Entry[] = [];
    for (; this.msToNext === 0; this.#queue.pop()) due.push(this.#peek() as Entry);
    if (due[0]?.queued?.dueAtMs === due.at(-1)?.queued?.dueAtMs) return due;
    const lists = new Map(due.map(({ timeout }): [number, Entry[]] => [timeout.delayMs, []]));
    for (const entry of due) lists.get(entry.timeout.delayMs)?.push(entry);
    return [...lists.values()].flat();
  }

  /**
   * Fires the timers that came due while the thread was blocked. As in Node.js, they fire before any input is
   * read.
   */
  fireOverdue(): void {
    if (this.#hasOverdue) return;
    this.#hasOverdue = true;
    if (this.#passes < PASSES_PER_TURN) beforeNextPoll(() => this.#passOverdue());
  }

  #passOverdue(): void {
    if (this.earlyPhases.takeHasImmediates()) {
      outsideVirtualTime(() => realSetImmediate(() => beforeNextPoll(() => this.#passOverdue())));
      return;
    }
    this.#hasOverdue = false;
    if (this.#clock.isRunning) this.fireDue();
    for (const [{ context }, fire] of this.#firing)
      beforeNextPoll(() => context.runInAsyncScope(() => this.#inside(fire)));
    if (this.#passes++ > 0) return;
    const onTurn = (): void => {
      if (this.#hasOverdue && this.#passes >= PASSES_PER_TURN) beforeNextPoll(() => this.#passOverdue());
      this.#passes = 0;
    };
    outsideVirtualTime(() => realSetImmediate(onTurn));
  }

  /**
   * Reschedules cron timers after the date has moved forward, so that they still fire at their original
   * dates: node-cron, for one, skips a run that is late. Any timeout that was due at a whole second counts as
   * such a timer. If its date has passed, it fires at the next whole second.
   */
  keepScheduledDates(movedMs: number): void {
    for (const entry of this.#entries.values()) {
      const leftMs = this.#remainingMs(entry) - movedMs;
      if (entry.timeout.repeats || (this.#clock.dateMs + leftMs) % 1000 !== 0) continue;
      this.#arm(entry, leftMs > 0 ? leftMs : 1000 + (leftMs % 1000));
    }
  }

  /** Resumes the suspended connection checks of HTTP servers, at the times that they would have had. */
  resumeChecks(): void {
    for (const entry of this.#suspendedChecks.keys()) this.#arm(entry, this.#remainingMs(entry));
  }

  /** Lets the pending timers run out in real time. */
  release(): void {
    this.#sweep();
    for (const entry of this.#entries.values()) {
      const remainingMs = this.#remainingMs(entry);
      this.#released.set(entry.resource, { origin: entry, remainingMs });
      this.#remove(entry);
      entry.timeout.release(remainingMs);
    }
    this.#queue.clear();
  }

  /**
   * Moves the pending timers that have run in real time since the last period of virtual time back to the
   * virtual clock.
   */
  readopt(): void {
    for (const [resource, { origin, remainingMs }] of this.#released)
      if (new RunningTimeout(resource).isPending && !origin.context.runInAsyncScope(isCancelled))
        this.#arm(this.#add(resource, origin), remainingMs);
    this.#released.clear();
  }

  #add(resource: object, { context, sites }: Origin): Entry {
    const former = this.#entries.get(resource);
    if (former !== undefined) this.#remove(former);
    const timeout = new DetachedTimeout(resource, () => this.#arm(entry));
    // Copy an interval's stack frames, because the originals keep the object that set the interval alive.
    // Some intervals hold only a WeakRef to that object, and stop once it is garbage collected.
    const entry: Entry = {
      resource,
      timeout,
      context,
      sites: timeout.repeats ? sites.map(copyCallSite) : sites,
      isCheck: timeout.repeats && isConnectionsCheckTimer(resource, sites),
      queued: null,
    };
    this.#entries.set(resource, entry);
    this.#arm(entry, this.reconnects.delayOf(sites, timeout.delayMs));
    return entry;
  }

  #arm(entry: Entry, delayMs = entry.timeout.delayMs): void {
    this.#disarm(entry);
    entry.queued = this.#queue.add(this.#clock.monotonicMs + delayMs, nothing);
    this.#byQueued.set(entry.queued, entry);
    entry.timeout.showStart(entry.queued.dueAtMs - entry.timeout.delayMs);
  }

  #disarm(entry: Entry): void {
    if (entry.isCheck) this.#suspendedChecks.delete(entry);
    if (entry.queued === null) return;
    entry.queued.cancel();
    this.#byQueued.delete(entry.queued);
    entry.queued = null;
  }

  #fire(entry: Entry): void {
    const { timeout, queued } = entry;
    const { repeats } = timeout;
    const startMs = this.#clock.monotonicMs;
    this.#firing.delete(entry);
    if (repeats) this.#arm(entry);
    else this.reconnects.onFire(entry.sites, timeout.delayMs);
    try {
      if (!timeout.isCleared) timeout.run();
    } finally {
      if (entry.queued !== null && timeout.renewPeriod())
        this.#arm(entry, startMs + timeout.delayMs - this.#clock.monotonicMs);
      // The timer is finished, unless its callback has refreshed it.
      if (entry.queued === queued || (repeats && !timeout.repeats)) {
        this.#remove(entry);
        timeout.finish();
      } else if (entry.isCheck && this.httpServers?.areIdle) {
        this.#disarm(entry);
        this.#suspendedChecks.set(entry, startMs);
      }
    }
  }

  #peek(): Entry | undefined {
    for (let queued = this.#queue.peek(); queued !== null; queued = this.#queue.peek()) {
      const entry = this.#byQueued.get(queued) as Entry;
      if (!entry.timeout.isCleared) return entry;
      this.#remove(entry);
    }
    return undefined;
  }

  #remove(entry: Entry): void {
    this.#disarm(entry);
    this.#firing.delete(entry);
    this.#entries.delete(entry.resource);
  }

  #sweep(): void {
    for (const entry of this.#entries.values()) if (entry.timeout.isCleared) this.#remove(entry);
    this.#sweepAt = 2 * this.#entries.size + SWEEP_AFTER;
  }

  #remainingMs(entry: Entry): number {
    const [ranAtMs, { monotonicMs }, { delayMs }] = [
      this.#suspendedChecks.get(entry),
      this.#clock,
      entry.timeout,
    ];
    if (ranAtMs !== undefined) return delayMs - ((monotonicMs - ranAtMs) % delayMs);
    return Math.max(0, (entry.queued?.dueAtMs ?? 0) - monotonicMs);
  }
}

function nothing(): void {
  // This callback does nothing, because the timer queue is used only for ordering.
}
