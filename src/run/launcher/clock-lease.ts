/**
 * Lends the common clock to the only busy thread during a call such as advance(), so that a timer that does
 * nothing outside its thread costs no exchange with the launcher. The lease ends before the next event of the
 * nodes or of another thread, and as soon as the launcher gets any input. The nodes then catch up.
 */
import { type RealTimer, startRealTimer } from '../../runtime/natives.js';
import { type ClockLeaseTerms, machineClockMs } from '../member/protocol.js';
import { OWN_TASK } from '../member/thread-sleep.js';
import type { ChildProcessWatcher } from './children.js';
import type { CommonDate, CommonDateParts } from './common-date.js';

/** The longest real duration of a lease. The launcher's real timers are late until it has ended. */
const LEASE_MS = 10;
/** A lease ends this long before the next event, so that the real time in it cannot pass that event. */
const MARGIN_MS = 2 * LEASE_MS;

export interface ClockLeaseParts extends CommonDateParts {
  readonly children: ChildProcessWatcher;
}

export class ClockLease {
  /** Called when the holder has moved the clock. */
  onCaughtUp = (): void => undefined;
  readonly #parts: ClockLeaseParts;
  readonly #date: CommonDate;
  #timer: RealTimer | null = null;
  #nodeActivity = 0;
  /** A lease needs /proc, which shows the holder that it has woken no other thread. */
  #isPossible = OWN_TASK !== null;

  constructor(parts: ClockLeaseParts, date: CommonDate) {
    this.#parts = parts;
    this.#date = date;
    parts.nodes.beforeWork = () => this.#end();
    parts.members.listeners.push({ onInput: () => this.#end() });
  }

  /**
   * Call it after a jump, when the threads with due timers have been polled.
   * @param othersNextMs the time of the first timer of the other threads.
   */
  offer(othersNextMs: number): void {
    const { members, nodes, children, file } = this.#parts;
    // Timers that use Redis would only pay for a lease that they cannot use.
    const wasQuiet = nodes.activity === this.#nodeActivity;
    this.#nodeActivity = nodes.activity;
    if (!wasQuiet || !this.#isPossible || children.hasPrograms || !Number.isFinite(nodes.msToNextWait))
      return;
    const holder = members.onlyAsked;
    if (holder === null) return;
    const nowMs = machineClockMs() + this.#date.offsetMs;
    const endMs = Math.min(othersNextMs, nowMs + nodes.silentMs) - MARGIN_MS;
    if (endMs <= nowMs) return;
    const others = [...members.all.filter((one) => one !== holder).map(({ task }) => task), OWN_TASK];
    file.lease = JSON.stringify({ holder: holder.id, endMs, others } satisfies ClockLeaseTerms);
    this.#timer = startRealTimer(LEASE_MS, () => this.#end());
  }

  stop(): void {
    this.#isPossible = false;
    this.#end();
  }

  #end(): void {
    if (this.#timer === null) return;
    this.#timer.cancel();
    this.#timer = null;
    const { nodes, file, summary } = this.#parts;
    file.lease = '';
    let behindMs = file.read() - this.#date.totalMs;
    if (behindMs > 0) nodes.sync();
    while (behindMs > 0) {
      const skippedMs = nodes.skip(behindMs);
      this.#date.addJump(skippedMs, false);
      summary.addJump(skippedMs);
      behindMs -= skippedMs;
      this.onCaughtUp();
    }
    // This also ends the lock of a holder that has been killed.
    this.#date.publish();
  }
}
