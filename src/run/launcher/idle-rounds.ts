/**
 * Finds out whether all Node.js processes and threads of a run are idle at the same moment. A thread answers a
 * poll after it has read all that was sent to it before. So all are idle once each has been found idle after
 * the last activity of all others, and of the nodes.
 */
import { nextLoopTurn, type RealTimer, startRealTimer } from '../../runtime/natives.js';
import type { Journal } from '../member/journal.js';
import type { ClockLease } from './clock-lease.js';
import type { ClockHold } from './hold.js';
import type { ConnectedThread, ConnectedThreads } from './members.js';
import type { LauncherNodeClock } from './node-time.js';

/** A thread learns of a clock jump at least this long before its next timer is due. */
const NOTICE_MS = 4;
/** The longest delay that Node.js timers accept. */
const LONGEST_DELAY_MS = 2 ** 31 - 1;

interface Parts {
  readonly members: ConnectedThreads;
  readonly nodes: LauncherNodeClock;
  readonly journal: Journal;
}

/** Each round resolves to null if all threads are idle, and otherwise names one that was busy. */
export class IdleRounds {
  readonly #parts: Parts;
  readonly #lease: ClockLease;
  readonly #nowMs: () => number;
  #nodeActivity = 0;
  /** The first timer of the threads that have not learnt of the latest jump. */
  #untoldMs = Number.POSITIVE_INFINITY;
  #reminder: RealTimer | null = null;

  /** @param nowMs reads the clock that all processes share. */
  constructor(parts: Parts, lease: ClockLease, nowMs: () => number) {
    this.#parts = parts;
    this.#lease = lease;
    lease.onCaughtUp = () => this.#setReminder();
    this.#nowMs = nowMs;
    // A thread reads the journal when it is polled.
    parts.journal.onEntry(() => parts.members.expireAnswers());
  }

  stop(): void {
    this.#lease.stop();
    this.#reminder?.cancel();
  }

  /** Checks every thread, because a signal or another program may have woken it at any time. */
  first(): Promise<ClockHold | null> {
    this.#parts.members.disturb();
    return this.next();
  }

  /** Checks the threads that the previous round has not found idle. */
  async next(): Promise<ClockHold | null> {
    const { members, journal } = this.#parts;
    journal.catchUp();
    this.#noteNodes();
    members.check(this.#soonMs);
    const slowest = await members.answers();
    // The nodes may have yet to read a command, and the launcher a thread's `awake`. The first turn can be
    // the rest of the current one, which reads no more sockets.
    if (members.areIdle) await nextLoopTurn().then(nextLoopTurn);
    this.#noteNodes();
    return members.areIdle ? null : this.#busy(slowest);
  }

  /** Wakes the threads whose timers are due after a clock jump. The others sleep on until theirs are near. */
  async afterJump(): Promise<ClockHold | null> {
    const { members } = this.#parts;
    // A call such as advance() that has ended with the jump must send its reply before the poll.
    await nextLoopTurn();
    this.#noteNodes();
    members.disturb();
    this.#untoldMs = members.tell(this.#soonMs);
    this.#setReminder();
    this.#lease.offer(this.#untoldMs);
    const slowest = await members.answers();
    return slowest === null ? await this.next() : this.#busy(slowest);
  }

  #setReminder(): void {
    const delayMs = Math.max(0, this.#untoldMs - this.#nowMs() - NOTICE_MS);
    this.#reminder?.cancel();
    this.#reminder =
      delayMs < LONGEST_DELAY_MS ? startRealTimer(delayMs, () => this.#parts.members.tell()) : null;
  }

  get #soonMs(): number {
    return this.#nowMs() + 2 * NOTICE_MS;
  }

  #noteNodes(): void {
    const { members, nodes } = this.#parts;
    if (nodes.activity !== this.#nodeActivity) members.disturb();
    this.#nodeActivity = nodes.activity;
  }

  #busy(slowest: ConnectedThread | null): ClockHold {
    const isBusy = ({ answer }: ConnectedThread): boolean => !(answer?.isIdle || answer?.isBlocked);
    const { all } = this.#parts.members;
    // A thread that has exited instead of answering was busy until then.
    const wasBusy = slowest !== null && (slowest.answer?.isActive || !all.includes(slowest));
    const who = wasBusy ? slowest : (all.find(isBusy) ?? slowest);
    return { kind: 'computing', what: '', who: who?.name };
  }
}
