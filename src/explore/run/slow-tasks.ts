/** The fault `slow-task`: one timer, or the code that awaits one reply, waits while other commands run. */

import type { VirtualTimers } from '../../interception/virtual-time/timers/timers.js';
import { DelayedPromises } from '../../runtime/delayed-promises.js';
import { isOwnTimer } from '../../runtime/natives.js';
import { commandIdText, type PlannedFault } from '../schedule.js';
import type { TracedCommand, TriggeredFault } from '../trace.js';
import type { AsyncOwner } from './async-owner.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { FaultTools } from './timed-faults.js';

export class SlowTaskFaults {
  /** How many tasks are being delayed. */
  waiting = 0;
  readonly #tools: FaultTools;
  readonly #planned: readonly PlannedFault[];
  readonly #onTriggered: (hit: TriggeredFault) => void;
  #promises: DelayedPromises | null = null;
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
  watch(timers: VirtualTimers, owner: AsyncOwner, isOwn: () => boolean): () => void {
    const { recorder, clock } = this.#tools;
    if (this.#repliesLeft > 0) this.#promises = new DelayedPromises(isOwn);
    timers.delayer = ({ resource, delayMs, site }, fire) => {
      const tracedCommand = isOwnTimer(resource)
        ? null
        : recorder.timer(delayMs, site, clock.nowMs(), owner.stepOf(resource));
      const id = tracedCommand?.id && commandIdText(tracedCommand.id);
      const fault = this.#planned.find(({ at }) => commandIdText(at) === id);
      if (tracedCommand === null || fault === undefined) return false;
      this.#hold({ fault, tracedCommand, overtakers: [] }, fire);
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
    const { scheduler, clock } = this.#tools;
    connection.flush();
    const release = connection.holdOutput();
    void scheduler.exclusively(async () => {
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
    const { scheduler, active, recorder, clock } = this.#tools;
    const { tracedCommand, overtakers } = hit;
    const { commands = 0, ms = 0 } = hit.fault.wait ?? {};
    const isTimer = tracedCommand.role === 'timer';
    const timer = scheduler.startTimer(ms);
    const startMs = clock.nowMs();
    const isOver = (): boolean => timer.isDue || overtakers.length >= commands;
    this.#onTriggered(hit);
    this.waiting++;
    recorder.noteAt(
      tracedCommand,
      `${isTimer ? '' : 'the code that awaits '}${tracedCommand.text} is delayed`,
    );
    active.add({
      affectsNodes: false,
      endsAfter: (other: TracedCommand) => {
        if (!isOver() && other.id !== null && other.name !== 'MULTI') overtakers.push(other);
        return isOver();
      },
      endsWhenIdle: isOver,
      end: () => {
        timer.cancel();
        this.waiting--;
        const lateMs = clock.nowMs() - startMs;
        const when = lateMs > 0 ? ` after ${lateMs} ms` : '';
        recorder.noteAt(tracedCommand, `the delayed ${isTimer ? 'timer fires' : 'code continues'}${when}`);
        resume();
      },
    });
  }
}
