/** The causes of a slow clock that no flow at real speed shows, and what a warning tells the user to do about each cause. */
import type { OutsidePeers } from '../../../api/types/time.js';
import { realMonotonicMs } from '../../../runtime/natives.js';
import { areLegacyJestTimersOn } from '../../../server/io/fake-timers.js';

export const WORKER_REPLY = 'a reply from a worker thread';
export const EARLIER_TIMER = 'a timer of a client that connected before the call';
export const RESTLESS_LOOP = 'code that never waits, such as a loop around setImmediate()';
export const BUSY_WAIT = 'code that never waits, such as a loop around Date.now()';
export const BLOCKING_SLEEP = 'sleeps that block the thread with Atomics.wait()';
export const MESSAGE_LOOP = 'code that never waits, such as a loop around postMessage()';
export const WORK_LOOP = 'code that never waits, such as a loop around a file operation';
export const COMMAND_LOOP = 'code that never waits, such as a loop around a Redis command';
export const SELF_ADVANCING_TIMERS = 'fake timers that advance by themselves';
export const CROWDED_TIMERS = 'short sleeps with much work between them';
export const LONG_COMPUTATION = 'a long computation that reads the clock';
export const LONG_SCRIPT = 'a Lua script that is still running';
export const USED_UP_TIMEOUT = 'a test that has used up the option timeout';

/** A runner's timeout says nothing about the cause, so a long stretch at real speed is reported before it. */
export const WARN_AFTER_MS = 2500;

/** A loop counts as restless if fewer than one in this many of its rounds exchange bytes with the nodes. Otherwise it is a busy client. */
const ROUNDS_PER_EXCHANGE = 10;

/** Whether the fake timers of sinon, Jest or vitest are on. A fake Date alone does not count. */
export function areTimeoutsFaked(): boolean {
  // Fake timers can delete a global that has had a spy, and its bare name would then throw.
  const { setTimeout, setInterval } = globalThis;
  return Object(setTimeout).clock !== undefined || Object(setInterval).clock !== undefined;
}

/** The same for `mock.timers` of node:test, and for the legacy fake timers of Jest. */
export function areTimeoutsMocked(): boolean {
  const timers = [globalThis.setTimeout, globalThis.setInterval].map(Object);
  return timers.some(({ name }) => name === 'bound #createTimer') || areLegacyJestTimersOn();
}

/**
 * Whether the fake timers of sinon, Jest or vitest move to their next timer in each turn of the event loop. That loop never rests, and
 * its turns are so slow that counting them would move the clock at a small fraction of real speed.
 */
export function areTimersSelfAdvancing(): boolean {
  const { setTimeout, setInterval, setImmediate, performance } = globalThis;
  const candidates = [setTimeout, setInterval, setImmediate, globalThis.Date, performance, process.hrtime];
  return candidates.some((faked) => Object(faked).clock?.tickMode?.mode === 'nextAsync');
}

/** Adds up the real time of short holds. */
export class HeldTime {
  #totalMs = 0;
  #lagMs = 0;
  #seenMs: number | null = null;

  get totalMs(): number {
    return this.#totalMs;
  }

  /** The part of the sum that later moves of the clock have not made up for. */
  get lagMs(): number {
    return this.#lagMs;
  }

  onAdvanced(durationMs: number): void {
    this.#lagMs = Math.max(0, this.#lagMs - durationMs);
  }

  /** Call it in each round. @returns the sum; 0 while nothing holds. */
  count(isHeld: boolean): number {
    const heldMs = this.#seenMs === null ? 0 : realMonotonicMs() - this.#seenMs;
    this.#totalMs += heldMs;
    this.#lagMs += heldMs;
    this.#seenMs = isHeld ? realMonotonicMs() : null;
    return isHeld ? this.#totalMs : 0;
  }

  clear(): void {
    this.#totalMs = 0;
    this.#lagMs = 0;
    this.#seenMs = null;
  }
}

/** The same for all ports and counts. */
export function kindOfReason(reason: string): string {
  return reason.replace(/\d+/g, '');
}

/** @returns the new total for that kind of reason. */
function addTo(totals: Map<string, number>, reason: string, tookMs: number): number {
  const kind = kindOfReason(reason);
  const totalMs = (totals.get(kind) ?? 0) + tookMs;
  totals.set(kind, totalMs);
  return totalMs;
}

/** Time at real speed on the way to a timer. */
interface Stretch {
  readonly reason: string;
  readonly dueAtMs: number;
  tookMs: number;
}

/**
 * Adds up short stretches at real speed, by their cause. A stretch counts once the timer that it was heading for is due. If that
 * timer is cleared, as the timeout of a query is, a jump would have saved nothing.
 */
export class SlowSleeps {
  readonly #report: (reason: string, totalMs: number) => void;
  readonly #totals = new Map<string, number>();
  /** The last one is due first. */
  readonly #stretches: Stretch[] = [];
  #running: Stretch | undefined;
  #seenMs = 0;

  constructor(report: (reason: string, totalMs: number) => void) {
    this.#report = report;
  }

  get isEmpty(): boolean {
    return this.#stretches.length === 0;
  }

  /** Call it before timers fire. @param reason why the clock runs at real speed from now on, if it does. */
  onRound(reason: string | undefined, nowMs: number, msToNext: number): void {
    if (this.#running !== undefined) this.#running.tookMs += nowMs - this.#seenMs;
    this.#running = undefined;
    this.#seenMs = nowMs;
    const stretches = this.#stretches;
    const dueAtMs = nowMs + Math.max(1, msToNext);
    const ended = stretches.splice(stretches.findLastIndex((one) => one.dueAtMs >= dueAtMs) + 1);
    if (msToNext <= 0) {
      for (const stretch of ended) this.#count(stretch);
    } else if (reason !== undefined && Number.isFinite(msToNext)) {
      const last = stretches.at(-1);
      if (last?.reason !== reason || last.dueAtMs !== dueAtMs) stretches.push({ reason, dueAtMs, tookMs: 0 });
      this.#running = stretches.at(-1);
    }
  }

  #count({ reason, tookMs }: Stretch): void {
    this.#report(reason, addTo(this.#totals, reason, tookMs));
  }
}

/** Adds up the stretches at real speed after which a timer of the nodes has woken a client, as the timeout of BLPOP or an expiry does. */
export class SlowReplies {
  readonly #report: (reason: string, totalMs: number) => void;
  readonly #totals = new Map<string, number>();
  #reason: string | undefined;
  #tookMs = 0;

  constructor(report: (reason: string, totalMs: number) => void) {
    this.#report = report;
  }

  /** @param reason why the clock runs at real speed from now on, if it does. */
  onRound(reason: string | undefined): void {
    if (reason !== this.#reason) this.#tookMs = 0;
    this.#reason = reason;
  }

  onAdvanced(durationMs: number, hasWokenClient: boolean): void {
    if (this.#reason === undefined) return;
    this.#tookMs += durationMs;
    if (!hasWokenClient) return;
    this.#report(this.#reason, addTo(this.#totals, this.#reason, this.#tookMs));
    this.#tookMs = 0;
  }
}

/** A stretch in which the application is never quiet, so that the clock creeps by the count of rounds. */
export class Restlessness {
  readonly #startMs = realMonotonicMs();
  #rounds = 0;
  #exchanges = 0;

  onRound(hasExchanged: boolean): void {
    this.#rounds++;
    if (hasExchanged) this.#exchanges++;
  }

  /** 0 for a busy client. */
  get realMs(): number {
    return this.#exchanges * ROUNDS_PER_EXCHANGE < this.#rounds ? realMonotonicMs() - this.#startMs : 0;
  }
}

/** The first that fits applies. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [new RegExp(`^${EARLIER_TIMER}`), 'Create that client inside.'],
  [new RegExp(`^${USED_UP_TIMEOUT}`), 'If its waits are expected, use advance() or raise that option.'],
  [new RegExp(`^${SELF_ADVANCING_TIMERS}`), 'Remove them, since virtual time skips the waits too.'],
  [
    new RegExp(`^${WORK_LOOP}`),
    "It can be even slower. Let the loop sleep with setTimeout(). Any real work, such as scrypt(), stops the clock, so sleep for longer than the work takes, or set outsidePeers: 'always-real-time'. A loop around fetch() with very short sleeps has the same effect, and so does a loop of messages on a socket.",
  ],
  [
    new RegExp(`^${COMMAND_LOOP}`),
    'If the loop waits for a key to expire or for a timer, let it sleep with setTimeout(). If many tasks poll while they queue for a lock, lower the option roundTrip.',
  ],
  [
    new RegExp(`^${CROWDED_TIMERS}`),
    "It can be even slower, since computing takes no virtual time. Poll less often, or set outsidePeers: 'always-real-time'.",
  ],
  [
    new RegExp(`^${LONG_COMPUTATION}`),
    'If it waits for time to pass, let it sleep with setTimeout(). Other work, such as the start of PGlite, takes as long without virtual time.',
  ],
  [
    /around setImmediate/,
    "It can be even slower. Let the loop sleep with setTimeout(). The requestAnimationFrame() of happy-dom uses setImmediate() too. A loop around fetch() can have the same effect. If the loop is in a library, such as React, set outsidePeers: 'always-real-time'.",
  ],
  [/^sleeps that block/, 'Sleep with setTimeout() instead.'],
  [/^code that never waits/, 'It can be even slower. Let the loop sleep with setTimeout().'],
  [
    new RegExp(`^${WORKER_REPLY}`),
    'Each postMessage() counts as a request. If the worker does not answer it, call unref() on the worker after postMessage().',
  ],
  [/^a child process or .* connected to the nodes/, 'Close its connection, or use redis-test-cluster run.'],
  [
    /^an open pipe/,
    'For a process or a worker that idles, call its unref(). Also unref() the pipes in child.stdio, and child.channel after fork().',
  ],
  [
    /^(a child process|a worker thread|.* a pipe$)/,
    'For a process or a worker that idles, call its unref().',
  ],
];
const OF_SOCKET = /^(an open connection to|a reply from) /;

export function describeRealSpeed(reason: string, outsidePeers: OutsidePeers): string {
  const forDatabases =
    OF_SOCKET.test(reason) && outsidePeers !== 'databases'
      ? "For PostgreSQL, MySQL or MongoDB, set outsidePeers: 'databases'."
      : undefined;
  const advice = ADVICE.find(([cause]) => cause.test(reason))?.[1] ?? forDatabases;
  return `time passes at real speed because of ${reason}.${advice === undefined ? '' : ` ${advice}`}`;
}
