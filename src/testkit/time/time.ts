/** The time of a cluster, and waiting for what happens in it. */

import type { BackendTime } from '../../backends/backend.js';
import { invalid } from '../../base/arguments.js';
import { type Duration, toMilliseconds, toUnixMs } from '../../base/duration.js';
import type { RedisTestClusterError } from '../../base/error.js';
import { limitOf } from '../../base/limit.js';
import { TimersInStep } from '../../io/fake-timers.js';
import type { ClockMode, RealTimePump } from '../../io/real-time-pump.js';
import type { Network } from '../../network/network.js';
import type {
  AdvanceOptions,
  StepOptions,
  WaitCondition,
  WaitOptions,
  WhenOptions,
} from '../../protocol/types/time.js';
import { stopped } from '../nodes/running-state.js';
import type { TestNode } from '../nodes/test-node.js';
import type { HealthCondition } from '../topology.js';
import { RealTimeWaits } from './real-time-waits.js';
import { SkippingTime } from './skipping-time.js';
import type { TimeControl } from './time-control.js';

const DEFAULT_WAIT_MS = 120_000;

const NAMED = {
  ok: 'the cluster to be ok',
  converged: 'all views to agree',
  'in-sync': 'all replicas to be in sync',
};

/** What time needs of its cluster. */
export interface TimeOwner {
  readonly pump: RealTimePump;
  readonly control: TimeControl;
  /** `control`, unless the nodes have a clock of their own. */
  readonly backendTime: BackendTime;
  problem(condition: HealthCondition): string | null;
  readonly nodes: readonly TestNode[];
  assertRunning(): void;
  /** The error of a wait that took too long. */
  failure(code: 'TIMEOUT', message: string): RedisTestClusterError;
}

/** A condition of waitFor(), of which the function is about no cluster in particular. */
type Condition = Exclude<WaitCondition, (...args: never[]) => unknown> | (() => boolean | Promise<boolean>);

export class Time {
  readonly #owner: TimeOwner;
  readonly #control: BackendTime;
  readonly #waits = new RealTimeWaits();
  /** Time followed the test's Date when it was last asked. */
  #follows = false;
  /** How it flowed when the cluster was ready; null: nobody has changed it. */
  #firstMode: ClockMode | null = null;
  /** Null: time does not go on by itself when clients wait for it. */
  #skipping: SkippingTime | null = null;

  constructor(owner: TimeOwner) {
    this.#owner = owner;
    this.#control = owner.backendTime;
    owner.pump.afterWork = () => {
      if (!this.#waits.isEmpty) this.#waits.check();
      this.#skipping?.look();
    };
  }

  now(): number {
    this.#owner.pump.sync();
    return this.#control.nowMs;
  }

  async advance(duration: Duration, options: AdvanceOptions = {}): Promise<void> {
    const durationMs = toMilliseconds(duration, 'advance(duration)');
    await this.#control.advanceBy(durationMs, inStep(options), options.skipIdle ?? true);
    this.#owner.assertRunning();
  }

  async advanceTo(time: number | Date, options: AdvanceOptions = {}): Promise<void> {
    const call = 'advanceTo()';
    const nowMs = this.now();
    // What looks like seconds is before now, unless the cluster began in 1970.
    const targetMs = Number(time) >= nowMs ? Number(time) : toUnixMs(call, 'its argument', time);
    if (!(targetMs >= nowMs))
      invalid(
        call,
        `takes Unix milliseconds or a Date that is not in the past (now is ${nowMs}); virtual time never goes back; got ${String(time)}`,
      );
    await this.#control.advanceBy(targetMs - nowMs, inStep(options), options.skipIdle ?? true);
    this.#owner.assertRunning();
  }

  async next(): Promise<number> {
    const startMs = this.now();
    await this.#owner.control.next();
    this.#owner.assertRunning();
    return this.#control.nowMs - startMs;
  }

  async runUntil(condition: Condition, options: WaitOptions = {}): Promise<boolean> {
    const { held } = await this.#forward('runUntil()', condition, options);
    return held;
  }

  pause(): void {
    this.#firstMode ??= this.#owner.pump.mode;
    this.#skipping?.stop();
    this.#follows = this.#owner.pump.mode === 'follow';
    this.#owner.pump.setMode('manual');
  }

  resume(): void {
    this.#owner.assertRunning();
    if (this.#skipping !== null) {
      this.#skipping.start();
      return;
    }
    this.#firstMode ??= this.#owner.pump.mode;
    this.#owner.pump.setMode(this.#follows ? 'follow' : 'flowing');
  }

  /** From now on time stands still but for what clients wait for. */
  skip(network: Network): void {
    const { pump, nodes } = this.#owner;
    this.#skipping = new SkippingTime({ pump, network, nodes, control: this.#owner.control });
  }

  /** Time flows as it did before the first pause() or resume(). */
  restoreFlow(): void {
    if (this.#firstMode !== null && this.#firstMode !== this.#owner.pump.mode)
      this.#owner.pump.setMode(this.#firstMode);
    this.#owner.pump.returnToDate();
    this.#firstMode = null;
    this.#follows = false;
    this.#skipping?.start();
  }

  problem(condition: HealthCondition): string | null {
    return this.#owner.problem(condition);
  }

  async waitFor(condition: Condition, options: WaitOptions = {}): Promise<number> {
    const startedAtMs = this.#control.nowMs;
    const { held, limitMs } = await this.#forward('waitFor()', condition, options);
    if (held) return this.#control.nowMs - startedAtMs;
    const isNamed = typeof condition === 'string';
    const what = options.what ?? (isNamed ? NAMED[condition] : 'a condition');
    const reason = isNamed ? `: ${this.problem(condition) ?? ''}` : '';
    const kind = this.#control === this.#owner.control ? 'virtual' : 'real';
    throw this.#owner.failure('TIMEOUT', `waited ${limitMs} ms of ${kind} time for ${what}${reason}`);
  }

  async when(condition: () => boolean | Promise<boolean>, options: WhenOptions = {}): Promise<void> {
    const call = 'when()';
    await this.waitInRealTime(condition, () => options.what ?? 'a condition', limitOf(call, options));
  }

  /** @param what is waited for, for the error: asked when it is needed. */
  async waitInRealTime(
    condition: () => boolean | Promise<boolean>,
    what: () => string,
    timeoutMs: number = this.#control.patienceMs,
  ): Promise<void> {
    this.#owner.assertRunning();
    const startedAtMs = this.#control.nowMs;
    await this.#waits.wait(
      condition,
      () =>
        this.#owner.failure(
          'TIMEOUT',
          `waited ${timeoutMs} ms of real time (${this.#control.nowMs - startedAtMs} ms of virtual time) for ${what()}`,
        ),
      timeoutMs,
    );
  }

  async #forward(
    call: string,
    condition: Condition,
    options: WaitOptions,
  ): Promise<{ readonly held: boolean; readonly limitMs: number }> {
    const limitMs = limitOf(call, options) ?? DEFAULT_WAIT_MS;
    const test = typeof condition === 'function' ? condition : () => this.problem(condition) === null;
    const held = await this.#control.advanceUntil(test, limitMs, inStep(options));
    this.#owner.assertRunning();
    return { held, limitMs };
  }

  /** The cluster ends: nobody waits any longer. */
  endWaits(): void {
    this.#waits.failAll(stopped());
  }

  /** Waits until nothing moves on the sockets any more. */
  settle(): Promise<void> {
    return this.#control.settle();
  }

  /**
   * Sockets have not settled before that has had a turn, again and again.
   * @returns a function that takes it back.
   */
  settleWith(turn: () => Promise<void>): () => void {
    this.#owner.control.turnsElsewhere.add(turn);
    return () => void this.#owner.control.turnsElsewhere.delete(turn);
  }
}

function inStep({ timers }: StepOptions): TimersInStep | null {
  return timers === undefined ? null : new TimersInStep(timers);
}
