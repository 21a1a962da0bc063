/**
 * Makes the clock wait for a client that subscribed or blocked before inVirtualTime(), and is woken by a
 * command from inside that call. Such a client handles the message in real time, so the clock waits for the
 * timers and I/O that it starts. They cannot be traced to a client, so all that start outside virtual time
 * shortly after the message count.
 */
import { runnerTimerKindOf } from '../../../runners/runners.js';
import { captureCallSites } from '../../../runtime/call-sites.js';
import { RunningTimeout } from '../../../runtime/internals/timers.js';
import { isOwnTimer, realMonotonicMs } from '../../../runtime/natives.js';
import { isOneShotRequest, type RealWork } from '../../waiting/real-work.js';
import { EARLIER_TIMER_CAUSE } from '../speed/causes.js';
import type { VirtualTimers } from '../timers/timers.js';

/**
 * The longest real time for which the clock waits while a consumer handles one message. Without a limit, an
 * idle worker's timers would keep the clock from ever jumping.
 */
const REACTION_MS = 2000;
/** Enough stack frames to recognise the timers of a test runner. */
const FRAMES = 8;
/** The replies of a blocking command that has timed out, in RESP2 and RESP3. */
const NOTHING = /^([*$]-1|_)\r\n$/;

export class WokenClients {
  readonly #work: RealWork;
  #reactsUntilMs = 0;

  constructor(work: RealWork) {
    this.#work = work;
  }

  /** Called when code in virtual time has caused a node to send these bytes to a client in real time. */
  onMessage([first]: readonly Buffer[]): void {
    if (!NOTHING.test(first?.toString('latin1', 0, 8) ?? ''))
      this.#reactsUntilMs = realMonotonicMs() + REACTION_MS;
  }

  onOutsideResource(id: number, type: string, resource: object): void {
    if (realMonotonicMs() < this.#reactsUntilMs && isOneShotRequest(type)) this.#work.add(id, type, resource);
  }

  /**
   * Stops the clock until a real timer has fired, if a consumer may have set it while handling a message.
   * @param hook the async hook that has seen the timer.
   * @param ofFile the timers of the test file, if that is in virtual time and has taken this timer over.
   */
  onOutsideTimer(resource: object, hook: (...args: never[]) => void, ofFile?: VirtualTimers): void {
    const timeout = new RunningTimeout(resource);
    const untilMs = this.#reactsUntilMs;
    if (realMonotonicMs() + timeout.delayMs > untilMs || timeout.repeats) return;
    if (runnerTimerKindOf(captureCallSites(hook, FRAMES)) !== null) return;
    this.#work.holdWhile(
      resource,
      EARLIER_TIMER_CAUSE,
      () =>
        (timeout.isPending || ofFile?.has(resource) === true) &&
        !isOwnTimer(resource) &&
        realMonotonicMs() < untilMs,
    );
  }
}
