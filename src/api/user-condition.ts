/**
 * The user's function in waitFor() and runUntil(). Its answer may wait for a client, which in turn waits for the nodes, or for a timer
 * in real time. So a pending answer counts as false while the nodes need time, and otherwise gets real time until the timeout.
 */

import { isPromise } from '../base/sync-callback.js';
import { keepProcessAliveUntil, realNowMs, startClientTimer } from '../runtime/natives.js';
import { unlessCancelled } from './calls/cancellation.js';

type Answer = boolean | Promise<boolean>;

/** The clock never moves under an answer that takes only this much real time and this many turns, so such a wait repeats exactly. */
const QUICK_MS = 10;
const QUICK_TURNS = 20;
/** The real time for an answer after each event of the nodes, so that a slow condition does not miss a brief state. */
const AFTER_EVENT_MS = 250;
/** The real time for an answer before a manual clock moves on, or a timeout that has already passed applies. */
const SLOW_MS = 1000;
/** The real time that clients get if a fast-forward has used up the timeout. It is below the 5 s of most test runners. */
export const CLIENT_REPLY_TIMEOUT_MS = 3000;
/** The longest delay that Node.js timers accept. */
const LONGEST_MS = 2 ** 31 - 1;
const RESOLVED = Promise.resolve();

export interface WaitClock {
  /** Since the wait began, on the nodes' clock. */
  elapsedMs(): number;
  /** Null if the clients are on the nodes' clock, which then moves without the wait. */
  readonly fastForward: {
    /** Changes with each event of the nodes. */
    eventCount(): number;
    /** Whether an answer that has been pending for that much real time may be waiting for the nodes. */
    isNeeded(pendingMs: number): Answer;
    /** Resolves after a turn of the event loop in which sockets have read what was sent to them. */
    nextTurn(): Promise<void>;
  } | null;
}

class PendingAnswer {
  readonly promise: Promise<boolean>;
  isSettled = false;
  /** Null until it is fulfilled. */
  value: boolean | null = null;
  /** The wait has gone on without it. */
  isLate = false;
  readonly #askedAtMs = realNowMs();
  #wake: () => void = () => undefined;

  constructor(answer: Promise<boolean>) {
    this.promise = Promise.resolve(answer);
    const onSettled = (): void => {
      this.isSettled = true;
      this.#wake();
    };
    const onValue = (value: boolean): void => {
      this.value = value;
      onSettled();
    };
    this.promise.then(onValue, onSettled);
  }

  get ageMs(): number {
    return realNowMs() - this.#askedAtMs;
  }

  /** Waits for it, for at most that long on the clients' clock. */
  async wait(limitMs: number): Promise<void> {
    if (this.isSettled || limitMs <= 0) return;
    const woken = new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
    const timer = startClientTimer(Math.min(limitMs, LONGEST_MS), this.#wake);
    await keepProcessAliveUntil(unlessCancelled(woken)).finally(() => timer.cancel());
  }
}

export class UserCondition {
  /** The function has returned a promise. */
  isAsync = false;
  readonly #condition: () => Answer;
  readonly #limitMs: number;
  readonly #clock: WaitClock;
  readonly #startedAtMs = realNowMs();
  #pending: PendingAnswer | null = null;
  #wasLate = false;
  #seenEvents = -1;
  /** How far the nodes' clock was ahead of real time at the last question or fast-forward. */
  #leadMs = 0;

  constructor(condition: () => Answer, limitMs: number, clock: WaitClock) {
    this.#condition = condition;
    this.#limitMs = limitMs;
    this.#clock = clock;
  }

  /** What the wait asks after each step. The function is not called again before it has answered. */
  readonly holds = (): Answer => {
    if (this.#pending !== null) return this.#poll(this.#pending);
    const answer = this.#condition();
    if (!isPromise(answer)) return answer;
    this.isAsync = true;
    const pending = new PendingAnswer(answer);
    this.#pending = pending;
    const { fastForward } = this.#clock;
    if (fastForward === null) return this.#poll(pending);
    // An async function that awaits nothing has answered after one microtask, and needs no timers.
    return RESOLVED.then(() => {
      if (pending.value === null) return this.#poll(pending);
      this.#seenEvents = fastForward.eventCount();
      this.#pending = null;
      return pending.value;
    });
  };

  /** Call it when the nodes' clock has reached the timeout, which the clients' clock may be far from. */
  async holdsAfterAll(): Promise<boolean> {
    if (!this.#wasLate || this.#clock.fastForward === null) return false;
    const endMs = this.#startedAtMs + Math.min(this.#limitMs, CLIENT_REPLY_TIMEOUT_MS);
    do {
      if (this.#pending === null)
        await keepProcessAliveUntil(new Promise<void>((resolve) => startClientTimer(QUICK_MS, resolve)));
      else await this.#pending.wait(Math.max(endMs - realNowMs(), SLOW_MS - this.#pending.ageMs));
      if (await this.holds()) return true;
    } while (realNowMs() < endMs);
    return false;
  }

  async #poll(pending: PendingAnswer): Promise<boolean> {
    const { fastForward } = this.#clock;
    if (fastForward !== null) await this.#holdClock(pending, fastForward);
    else await pending.wait(this.#leftMs > 0 || pending.isLate ? this.#leftMs : SLOW_MS);
    if (!pending.isSettled) {
      pending.isLate = true;
      this.#wasLate = true;
      return false;
    }
    this.#pending = null;
    // A late "no" is about an earlier state.
    return (await pending.promise) || (pending.isLate && (await this.holds()));
  }

  /** Resolves when the answer has come, or when the clock has to move without it. */
  async #holdClock(pending: PendingAnswer, nodes: NonNullable<WaitClock['fastForward']>): Promise<void> {
    const leadMs = (): number => this.#clock.elapsedMs() - realNowMs();
    if (!pending.isLate) {
      this.#leadMs = leadMs();
      await pending.wait(QUICK_MS);
      for (let turn = 0; turn < QUICK_TURNS && !pending.isSettled; turn++) await nodes.nextTurn();
    }
    const events = nodes.eventCount();
    if (events !== this.#seenEvents) await pending.wait(AFTER_EVENT_MS - pending.ageMs);
    // After a late answer the function is called again, and that call needs the time.
    if (!(pending.isSettled && pending.isLate)) this.#seenEvents = events;
    while (!pending.isSettled && this.#leftMs > 0 && leadMs() > this.#leadMs - SLOW_MS) {
      if (await nodes.isNeeded(pending.ageMs)) {
        this.#leadMs = leadMs();
        return;
      }
      await pending.wait(QUICK_MS);
    }
  }

  get #leftMs(): number {
    return this.#limitMs - this.#clock.elapsedMs();
  }
}

/** Binds a condition that is a function to its cluster. Any other condition is returned as it is. */
export function bindCondition<Handle, Answer>(
  condition: (cluster: Handle) => Answer,
  cluster: Handle,
): () => Answer;
export function bindCondition<Handle, Answer, Word extends string | object>(
  condition: ((cluster: Handle) => Answer) | Word,
  cluster: Handle,
): (() => Answer) | Word;
export function bindCondition<Handle>(
  condition: ((cluster: Handle) => unknown) | string | object,
  cluster: Handle,
): unknown {
  return typeof condition === 'function' ? () => condition(cluster) : condition;
}
