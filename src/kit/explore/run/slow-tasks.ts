/** The fault `slow-task`: one timer, or the code that awaits one reply, waits while other commands run. */

import { LatePromises } from '../../../runtime/late-promises.js';
import { isOwnTimer } from '../../../runtime/natives.js';
import type { Timers } from '../../virtual-time/timers.js';
import { idText, type PlannedFault } from '../schedule.js';
import type { Exchange, TriggeredFault } from '../trace.js';
import type { CodeOwner } from './code-owner.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { FaultTools } from './timed-faults.js';

export class SlowTasks {
  /** How many tasks are being delayed. */
  waiting = 0;
  readonly #tools: FaultTools;
  readonly #planned: readonly PlannedFault[];
  readonly #onTriggered: (hit: TriggeredFault) => void;
  #promises: LatePromises | null = null;
  /** How many planned faults have yet to delay the code that awaits a reply. */
  #repliesLeft: number;

  constructor(
    tools: FaultTools,
    faults: readonly PlannedFault[],
    onTriggered: (hit: TriggeredFault) => void,
  ) {
    this.#tools = tools;
    this.#planned = faults.filter(({ kind }) => kind === 'slow-task');
    this.#repliesLeft = this.#planned.filter(({ at }) => at.name !== 'TIMER').length;
    this.#onTriggered = onTriggered;
  }

  /**
   * Records the timers that fire, and delays the planned ones.
   * @param isOwn whether the running code belongs to the scenario.
   * @returns a function that ends this.
   */
  watch(timers: Timers, owner: CodeOwner, isOwn: () => boolean): () => void {
    const { recorder, clock } = this.#tools;
    if (this.#repliesLeft > 0) this.#promises = new LatePromises(isOwn);
    timers.delayer = ({ resource, delayMs, site }, fire) => {
      const exchange = isOwnTimer(resource)
        ? null
        : recorder.timer(delayMs, site, clock.nowMs(), owner.stepOf(resource));
      const id = exchange?.id && idText(exchange.id);
      const fault = this.#planned.find(({ at }) => idText(at) === id);
      if (exchange === null || fault === undefined) return false;
      this.#hold({ fault, exchange, overtakers: [] }, fire);
      return true;
    };
    return () => {
      timers.delayer = null;
      this.#promises?.stop();
    };
  }

  /**
   * Delays the code that awaits a reply. Call it before the reply is passed on. The reply is delivered alone,
   * so that the promise that it settles can be told from others.
   * @param onUnable is called if the client uses no promise.
   */
  delayContinuation(connection: InterceptedConnection, hit: TriggeredFault, onUnable: () => void): void {
    const { dispatcher, clock } = this.#tools;
    connection.flush();
    const release = connection.holdOutput();
    void dispatcher.exclusively(async () => {
      await clock.settle?.();
      const resume = await this.#promises?.hold(async () => {
        release();
        await clock.settle?.();
      });
      // Remove the promise hooks after the last delayed reply, because they can cost an error its async stack
      // trace: they link each promise to its `await` one microtask late.
      if (--this.#repliesLeft === 0) this.#promises?.stop();
      if (resume == null) onUnable();
      else this.#hold(hit, resume);
    });
  }

  #hold(hit: TriggeredFault, resume: () => void): void {
    const { dispatcher, active, recorder, clock } = this.#tools;
    const { exchange, overtakers } = hit;
    const { commands = 0, ms = 0 } = hit.fault.wait ?? {};
    const isTimer = exchange.role === 'timer';
    const timer = dispatcher.startTimer(ms);
    const startMs = clock.nowMs();
    const isOver = (): boolean => timer.isDue || overtakers.length >= commands;
    this.#onTriggered(hit);
    this.waiting++;
    recorder.noteAt(exchange, `${isTimer ? '' : 'the code that awaits '}${exchange.text} is delayed`);
    active.add({
      affectsNodes: false,
      endsAfter: (other: Exchange) => {
        if (!isOver() && other.id !== null && other.name !== 'MULTI') overtakers.push(other);
        return isOver();
      },
      endsWhenIdle: isOver,
      end: () => {
        timer.cancel();
        this.waiting--;
        const lateMs = clock.nowMs() - startMs;
        const when = lateMs > 0 ? ` after ${lateMs} ms` : '';
        recorder.noteAt(exchange, `the delayed ${isTimer ? 'timer fires' : 'code continues'}${when}`);
        resume();
      },
    });
  }
}
