/** One direction of a connection on which rules hold or delay something: frames wait here in the order they were sent, as on TCP, where nothing overtakes. */
import type { Clock, Timer } from '../time/clock.js';
import {
  type CombinedVerdict,
  type DelayingRule,
  type FrameInfo,
  isSentinelHello,
  type Rule,
} from './frames.js';

/** What a lane needs from the network. */
export interface LaneNetwork {
  readonly clock: Clock;
  readonly waitingLanes: Set<Lane>;
  judge(frame: FrameInfo): CombinedVerdict;
  isCut(frame: FrameInfo): boolean;
  isInForce(rule: Rule): boolean;
  tell(frame: FrameInfo, fate: 'delivered' | 'dropped'): void;
}

/** A frame in flight: held by a rule, queued behind a held frame, or delayed. */
export interface WaitingFrame {
  readonly frame: FrameInfo;
  readonly sentAtMs: number;
  /** Virtual time of its arrival; null while it is held. */
  readonly dueAtMs: number | null;
  /** Delivers it now, after all earlier frames of its connection. Does nothing if it is no longer in flight. */
  deliver(): void;
  /** Drops it, so that later frames can continue. @returns false if it is no longer in flight. */
  drop(): boolean;
}

export class Lane {
  readonly #network: LaneNetwork;
  readonly #deliver: (frame: FrameInfo) => void;
  readonly #entries: Entry[] = [];
  #timer: Timer | null = null;
  #waitsForHeartbeat = false;
  #draining = false;

  constructor(network: LaneNetwork, deliver: (frame: FrameInfo) => void) {
    this.#network = network;
    this.#deliver = deliver;
  }

  /**
   * Applies the rules to a new frame. It passes, is dropped, or waits: because a rule says so, or behind frames that already do.
   * @param lane null while nothing has ever waited in this direction, since most connections never need one.
   * @param enqueue pushes the frame to the lane, which it creates if necessary.
   * @returns true if the caller should deliver the frame.
   */
  static admits(
    network: LaneNetwork,
    lane: Lane | null,
    frame: FrameInfo,
    enqueue: (verdict: CombinedVerdict | null) => void,
  ): boolean {
    const verdict = lane?.isEmpty === false ? null : network.judge(frame);
    if (verdict === 'pass') return true;
    if (verdict === 'drop') network.tell(frame, 'dropped');
    else enqueue(verdict);
    return false;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  get waiting(): readonly WaitingFrame[] {
    return this.#entries;
  }

  /** The bytes of held frames, and of those queued behind them. */
  get heldBytes(): number {
    let bytes = 0;
    for (const { frame, dueAtMs } of this.#entries) {
      if (dueAtMs === null) bytes += frame.bytes;
    }
    return bytes;
  }

  /**
   * Adds a frame behind the others.
   * @param earliestMs when it arrives if nothing delays it.
   * @param verdict the rules' verdict, if they were already asked.
   */
  push(frame: FrameInfo, earliestMs: number, verdict: CombinedVerdict | null = null): void {
    const before = this.#entries.at(-1);
    const entry = new Entry(this, frame, this.#network.clock.nowMs(), earliestMs);
    if (before === undefined) this.#network.waitingLanes.add(this);
    this.#entries.push(entry);
    // A frame behind a held one is judged later, because the rules may change before its turn.
    if (before === undefined || before.dueAtMs !== null) this.#judge(entry, before, verdict);
    this.#arm();
  }

  /** The rules changed: held frames are judged again, and delays of removed rules end. */
  release(): void {
    let before: Entry | undefined;
    for (const entry of [...this.#entries]) {
      if (entry.dueAtMs === null) {
        entry.earliestMs = this.#network.clock.nowMs() + entry.latencyMs;
        this.#judge(entry, before, null);
      } else entry.dueAtMs = this.#dueOf(entry, before);
      if (!this.#entries.includes(entry)) continue;
      if (entry.dueAtMs === null) break;
      before = entry;
    }
    this.#arm();
  }

  /** The clock was shifted. */
  shiftTime(byMs: number): void {
    for (const entry of this.#entries) {
      entry.sentAtMs += byMs;
      entry.earliestMs += byMs;
      if (entry.dueAtMs !== null) entry.dueAtMs += byMs;
    }
  }

  /** When the last frame arrives, if the lane waits for a heartbeat; otherwise 0. */
  get heartbeatsArriveAtMs(): number {
    return this.#timer !== null && this.#waitsForHeartbeat ? (this.#entries.at(-1)?.dueAtMs ?? 0) : 0;
  }

  /** Idle time was skipped, and the clock has postponed the heartbeats. */
  onSkipped(durationMs: number): void {
    if (this.#timer !== null && this.#waitsForHeartbeat) this.shiftTime(durationMs);
  }

  /** What waits here never arrives. */
  clear(): void {
    this.#entries.length = 0;
    this.#arm();
  }

  /** Lets a frame, and what was sent before it, arrive whatever the rules say. */
  force(entry: Entry): void {
    const index = this.#entries.indexOf(entry);
    for (const early of this.#entries.slice(0, index + 1)) {
      early.forced = true;
      early.dueAtMs = this.#network.clock.nowMs();
    }
    this.#arm();
  }

  drop(entry: Entry): boolean {
    const index = this.#entries.indexOf(entry);
    if (index < 0) return false;
    this.#entries.splice(index, 1);
    this.#network.tell(entry.frame, 'dropped');
    this.release();
    return true;
  }

  #judge(entry: Entry, before: Entry | undefined, given: CombinedVerdict | null): void {
    const verdict = given ?? this.#network.judge(entry.frame);
    if (verdict === 'drop') {
      this.#entries.splice(this.#entries.indexOf(entry), 1);
      this.#network.tell(entry.frame, 'dropped');
      return;
    }
    if (verdict === 'hold') {
      entry.dueAtMs = null;
      return;
    }
    entry.delays = verdict === 'pass' ? NO_DELAYS : verdict;
    entry.dueAtMs = this.#dueOf(entry, before);
  }

  #dueOf(entry: Entry, before: Entry | undefined): number {
    if (entry.forced) return this.#network.clock.nowMs();
    let dueAtMs = entry.earliestMs;
    for (const { rule, delayMs } of entry.delays) {
      if (this.#network.isInForce(rule)) dueAtMs += delayMs;
    }
    return Math.max(dueAtMs, before?.dueAtMs ?? 0, this.#network.clock.nowMs());
  }

  /** Delivers the frames that are due, unless a partition has begun meanwhile. */
  #drain(): void {
    this.#draining = true;
    const { clock } = this.#network;
    try {
      for (let first = this.#entries[0]; first !== undefined; first = this.#entries[0]) {
        if (first.dueAtMs === null || first.dueAtMs > clock.nowMs()) break;
        if (!first.forced && this.#network.isCut(first.frame)) {
          // What is behind it waits as well.
          for (const entry of this.#entries) if (!entry.forced) entry.dueAtMs = null;
          break;
        }
        this.#entries.shift();
        this.#deliver(first.frame);
      }
    } finally {
      this.#draining = false;
    }
    this.#arm();
  }

  #arm(): void {
    if (this.#draining) return;
    const dueAtMs = this.#entries[0]?.dueAtMs ?? null;
    if (this.#entries.length === 0) this.#network.waitingLanes.delete(this);
    if (this.#timer?.dueAtMs === dueAtMs) return;
    this.#timer?.cancel();
    this.#timer = null;
    if (dueAtMs === null) return;
    const { clock } = this.#network;
    const run = (): void => {
      this.#timer = null;
      this.#drain();
    };
    // With a lag of a second or more, some hello is always in flight. As an event it would end every skip of idle time.
    this.#waitsForHeartbeat = isSentinelHello((this.#entries[0] as Entry).frame);
    this.#timer = this.#waitsForHeartbeat
      ? clock.scheduleHeartbeat(dueAtMs, run)
      : clock.schedule(dueAtMs, run);
  }
}

const NO_DELAYS: readonly DelayingRule[] = [];

class Entry implements WaitingFrame {
  readonly frame: FrameInfo;
  sentAtMs: number;
  readonly latencyMs: number;
  /** When it arrives if nothing delays it; counts from the moment at which it was let go. */
  earliestMs: number;
  /** The test delivered it explicitly. */
  forced = false;
  delays: readonly DelayingRule[] = NO_DELAYS;
  dueAtMs: number | null = null;
  readonly #lane: Lane;

  constructor(lane: Lane, frame: FrameInfo, sentAtMs: number, earliestMs: number) {
    this.#lane = lane;
    this.frame = frame;
    this.sentAtMs = sentAtMs;
    this.earliestMs = earliestMs;
    this.latencyMs = earliestMs - sentAtMs;
  }

  deliver(): void {
    this.#lane.force(this);
  }

  drop(): boolean {
    return this.#lane.drop(this);
  }
}
