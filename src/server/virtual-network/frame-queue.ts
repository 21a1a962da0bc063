/**
 * A frame queue serves one direction of a connection. It keeps the frames (simulated packets) that
 * injected faults hold or delay. As in TCP, no frame overtakes another.
 */
import type { Clock, Timer } from '../time/clock.js';
import {
  type CombinedVerdict,
  type FrameInfo,
  type FrameRule,
  isSentinelHello,
  type RuleDelay,
  truncateFrame,
} from './frames.js';
import { nextRetransmissionMs, ORPHAN_LIMIT_MS } from './tcp-timeouts.js';

export interface FrameQueueNetwork {
  readonly clock: Clock;
  readonly waitingQueues: Set<FrameQueue>;
  readonly retransmissions: Set<() => void>;
  readonly queuesOfMarks: WeakMap<object, FrameQueue>;
  judge(frame: FrameInfo): CombinedVerdict;
  isCut(frame: FrameInfo): boolean;
  isInForce(rule: FrameRule): boolean;
  tell(frame: FrameInfo, fate: 'delivered' | 'dropped'): void;
}

/** A frame in flight. An injected fault holds or delays it, or it waits behind such a frame. */
export interface WaitingFrame {
  readonly frame: FrameInfo;
  readonly sentAtMs: number;
  /** The virtual time at which the frame arrives; null while it is held. */
  readonly dueAtMs: number | null;
  /** Delivers the frame now, after the earlier frames of its queue. Does nothing if it is no longer in flight. */
  deliver(): void;
  /** Drops the frame, so that later frames can continue. @returns false if it is no longer in flight. */
  drop(): boolean;
}

const nothingSent = (): boolean => false;

/**
 * The waiting frames form a linked list, so adding or removing one takes constant time. Frames with a known
 * arrival time come before the held ones.
 */
export class FrameQueue {
  readonly #network: FrameQueueNetwork;
  readonly #deliver: (frame: FrameInfo) => void;
  #first: Entry | null = null;
  #last: Entry | null = null;
  /** The first held frame. Neither it nor any later frame has a due time. */
  #firstHeld: Entry | null = null;
  #heldBytes = 0;
  #timer: Timer | null = null;
  #waitsForHeartbeat = false;
  #draining = false;
  /**
   * When the kernel stops retransmitting the data of a socket that was closed during a partition, in
   * monotonic time.
   */
  #givesUpAtMs: number | null = null;
  #hasPeerSent = nothingSent;
  /** The timer for the next retransmission of a closed socket's data, after the partition has healed. */
  #retransmission: Timer | null = null;

  constructor(network: FrameQueueNetwork, deliver: (frame: FrameInfo) => void) {
    this.#network = network;
    this.#deliver = deliver;
  }

  /**
   * Applies the rules of injected faults to a new frame. The frame passes, is dropped, or waits. It waits if
   * a rule says so, or if earlier frames are waiting.
   * @param queue the queue of this direction; null if no frame has had to wait yet, as on most connections.
   * @param enqueue adds the frame to the queue, and creates the queue if necessary.
   * @returns true if the caller should deliver the frame.
   */
  static admits(
    network: FrameQueueNetwork,
    queue: FrameQueue | null,
    frame: FrameInfo,
    enqueue: (verdict: CombinedVerdict | null) => void,
  ): boolean {
    const verdict = queue?.isEmpty === false ? null : network.judge(frame);
    if (verdict === 'pass') return true;
    if (verdict === 'drop') network.tell(frame, 'dropped');
    else enqueue(verdict);
    return false;
  }

  get isEmpty(): boolean {
    return this.#first === null;
  }

  /** The waiting frames, oldest first. */
  get waiting(): Iterable<WaitingFrame> {
    return entriesFrom(this.#first);
  }

  /** The bytes of held frames, and of those queued behind them. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /**
   * Adds a frame behind the others.
   * @param earliestMs when it arrives if nothing delays it.
   * @param verdict what the fault rules do with the frame, if that is already known.
   */
  push(frame: FrameInfo, earliestMs: number, verdict: CombinedVerdict | null = null): void {
    const entry = new Entry(this, frame, this.#network.clock.nowMs(), earliestMs);
    entry.previous = this.#last;
    if (this.#last === null) {
      this.#first = entry;
      this.#network.waitingQueues.add(this);
    } else this.#last.next = entry;
    this.#last = entry;
    this.#heldBytes += frame.bytes;
    if (frame.mark !== undefined) this.#network.queuesOfMarks.set(frame.mark, this);
    // The fault rules are applied later to a frame behind a held one, because they may change before it can
    // move.
    if (this.#firstHeld === null) {
      this.#firstHeld = entry;
      this.#judge(entry, verdict);
    }
    this.#arm();
  }

  /**
   * Called when the fault rules have changed. Checks the held frames again, and ends the delays of removed
   * rules.
   */
  release(): void {
    this.#expireOrphan();
    for (const entry of entriesFrom(this.#first, this.#firstHeld)) entry.dueAtMs = this.#dueOf(entry);
    this.releaseHeld();
  }

  /** Applies the fault rules to the held frames again, up to the first frame that stays held. */
  releaseHeld(): void {
    for (let entry = this.#firstHeld; entry !== null; entry = this.#firstHeld) {
      entry.earliestMs = this.#network.clock.nowMs() + entry.latencyMs;
      this.#judge(entry, null);
      if (this.#firstHeld === entry) break;
    }
    this.#arm();
  }

  /** Moves the frames' timestamps after a shift of the clock. */
  shiftTime(byMs: number): void {
    for (const entry of entriesFrom(this.#first)) {
      entry.sentAtMs += byMs;
      entry.earliestMs += byMs;
      if (entry.dueAtMs !== null) entry.dueAtMs += byMs;
    }
  }

  /**
   * When the last frame arrives, if the first is a Sentinel's hello message and none is held; otherwise 0.
   */
  get heartbeatsArriveAtMs(): number {
    return this.#timer !== null && this.#waitsForHeartbeat ? (this.#last?.dueAtMs ?? 0) : 0;
  }

  /**
   * Called when the clock has skipped idle time. A skip postpones heartbeat timers, so frames that wait for
   * such a timer are postponed too.
   */
  onSkipped(durationMs: number): void {
    if (this.#timer !== null && this.#waitsForHeartbeat) this.shiftTime(durationMs);
  }

  clear(): void {
    for (const entry of entriesFrom(this.#first)) this.#remove(entry);
    this.#arm();
  }

  /**
   * Drops the first data frame that `isUnsent` selects, and all data after it. A close frame still arrives,
   * and so do frames on which a test has called deliver().
   */
  dropData(isUnsent: (frame: FrameInfo) => boolean): void {
    const data = [...entriesFrom(this.#first)].filter(
      ({ frame, forced }) => frame.step === 'data' && !forced,
    );
    const first = data.findIndex(({ frame }) => isUnsent(frame));
    if (first < 0) return;
    const lost = data.slice(first);
    for (const entry of lost) this.#remove(entry);
    for (const { frame } of lost) this.#network.tell(frame, 'dropped');
    this.release();
  }

  /** Drops the held frames and all behind them, even a close. */
  dropHeld(): void {
    const lost = [...entriesFrom(this.#firstHeld)];
    for (const entry of lost) this.#remove(entry);
    for (const { frame } of lost) this.#network.tell(frame, 'dropped');
    this.#arm();
  }

  /** Drops the held data beyond the kernel's send buffer, because the sender has closed and freed its output buffer. */
  dropExcess(bufferBytes: number): void {
    if (this.#heldBytes <= bufferBytes) return;
    const taken = new Set<FrameInfo>();
    let room = bufferBytes;
    for (const entry of entriesFrom(this.#first)) {
      const { bytes } = entry.frame;
      if (entry.dueAtMs === null) {
        const part = bytes <= room ? entry.frame : truncateFrame(entry.frame, room);
        if (part === null) break;
        entry.frame = part;
        this.#heldBytes -= bytes - part.bytes;
        room -= bytes;
      }
      taken.add(entry.frame);
    }
    this.dropData((frame) => !taken.has(frame));
  }

  /**
   * The sender has closed its socket behind a partition, so its kernel retransmits the data only for a while.
   * The close frame arrives even after that time. It stands for the reset that answers the peer's next
   * heartbeat.
   * @param hasPeerSent whether the partition also blocks data from the peer. Such data resets a closed
   * socket.
   */
  orphan(hasPeerSent: () => boolean): void {
    if (this.#first === null) return;
    this.#hasPeerSent = hasPeerSent;
    const { clock } = this.#network;
    this.#givesUpAtMs = clock.steadyMs() + ORPHAN_LIMIT_MS - (clock.nowMs() - this.#first.sentAtMs);
  }

  /**
   * Decides whether a closed socket's data is dropped or retransmitted. This needs no timer, because the
   * data is held until the fault rules change.
   */
  #expireOrphan(): void {
    if (this.#givesUpAtMs === null || this.#first === null) return;
    const leftMs = this.#givesUpAtMs - this.#network.clock.steadyMs();
    if (leftMs > 0 && this.#network.isCut(this.#first.frame)) return;
    this.#givesUpAtMs = null;
    if (leftMs <= 0 || this.#hasPeerSent()) this.dropData(() => true);
    else this.#retransmitAfter(nextRetransmissionMs(ORPHAN_LIMIT_MS - leftMs));
  }

  #retransmitAfter(delayMs: number): void {
    const { clock, retransmissions } = this.#network;
    const send = (): void => {
      retransmissions.delete(send);
      this.#retransmission?.cancel();
      this.#retransmission = null;
      // Another partition may have begun meanwhile.
      if (this.#first !== null && this.#network.isCut(this.#first.frame)) this.orphan(this.#hasPeerSent);
      else this.releaseHeld();
    };
    retransmissions.add(send);
    this.#retransmission = clock.scheduleAfter(delayMs, send);
  }

  /** Delivers a frame and all earlier frames, even if an injected fault holds or delays them. */
  force(entry: Entry): void {
    if (!entry.isWaiting) return;
    for (const early of entriesFrom(this.#first, entry.next)) {
      early.forced = true;
      this.#schedule(early);
    }
    this.releaseHeld();
  }

  drop(entry: Entry): boolean {
    if (!entry.isWaiting) return false;
    const wasDue = entry.dueAtMs !== null;
    this.#remove(entry);
    this.#network.tell(entry.frame, 'dropped');
    if (wasDue) this.release();
    else this.releaseHeld();
    return true;
  }

  /** Applies the fault rules to `entry`, which must be the first held frame. */
  #judge(entry: Entry, given: CombinedVerdict | null): void {
    if (this.#retransmission !== null) return;
    const verdict = given ?? this.#network.judge(entry.frame);
    // Check `#firstHeld` again, because a fault's rule can call back into the user's test. If that callback
    // ends a fault, this frame may have been handled already.
    if (verdict === 'hold' || this.#firstHeld !== entry) return;
    if (verdict === 'drop') {
      this.#remove(entry);
      this.#network.tell(entry.frame, 'dropped');
      return;
    }
    entry.delays = verdict === 'pass' ? NO_DELAYS : verdict;
    this.#schedule(entry);
  }

  #schedule(entry: Entry): void {
    this.#stopHolding(entry);
    entry.dueAtMs = this.#dueOf(entry);
  }

  #stopHolding(entry: Entry): void {
    if (entry.dueAtMs === null) this.#heldBytes -= entry.frame.bytes;
    if (this.#firstHeld === entry) this.#firstHeld = entry.next;
  }

  #remove(entry: Entry): void {
    const { previous, next } = entry;
    this.#stopHolding(entry);
    if (previous === null) this.#first = next;
    else previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
    entry.isWaiting = false;
    entry.previous = null;
    entry.next = null;
  }

  #dueOf(entry: Entry): number {
    if (entry.forced) return this.#network.clock.nowMs();
    let dueAtMs = entry.earliestMs;
    for (const { rule, delayMs } of entry.delays) {
      if (this.#network.isInForce(rule)) dueAtMs += delayMs;
    }
    return Math.max(dueAtMs, entry.previous?.dueAtMs ?? 0, this.#network.clock.nowMs());
  }

  /** Delivers the frames that are due, unless a partition or hold() has begun meanwhile. */
  #drain(): void {
    this.#draining = true;
    const { clock } = this.#network;
    try {
      for (let first = this.#first; first !== null; first = this.#first) {
        if (first.dueAtMs === null || first.dueAtMs > clock.nowMs()) break;
        if (!first.forced && this.#network.isCut(first.frame)) {
          this.#holdAll();
          break;
        }
        this.#remove(first);
        this.#deliver(first.frame);
      }
    } finally {
      this.#draining = false;
    }
    this.#arm();
  }

  #holdAll(): void {
    for (const entry of entriesFrom(this.#first, this.#firstHeld)) {
      entry.dueAtMs = null;
      this.#heldBytes += entry.frame.bytes;
    }
    this.#firstHeld = this.#first;
  }

  #arm(): void {
    if (this.#draining) return;
    const dueAtMs = this.#first?.dueAtMs ?? null;
    if (this.#first === null) this.#network.waitingQueues.delete(this);
    if (this.#timer?.dueAtMs === dueAtMs) return;
    this.#timer?.cancel();
    this.#timer = null;
    if (dueAtMs === null) return;
    const { clock } = this.#network;
    const run = (): void => {
      this.#timer = null;
      this.#drain();
    };
    // A Sentinel's hello message is scheduled as a heartbeat. With a lag of a second or more, hellos can be
    // in flight continuously. Ordinary timers for them would keep the clock from skipping idle time.
    this.#waitsForHeartbeat = isSentinelHello((this.#first as Entry).frame);
    this.#timer = this.#waitsForHeartbeat
      ? clock.scheduleHeartbeat(dueAtMs, run)
      : clock.schedule(dueAtMs, run);
  }
}

/** Yields the entries from `first` up to, but excluding, `end`. The caller may remove the current one. */
function* entriesFrom(first: Entry | null, end: Entry | null = null): Generator<Entry> {
  for (let entry = first; entry !== null && entry !== end; ) {
    const next: Entry | null = entry.next;
    yield entry;
    entry = next;
  }
}

const NO_DELAYS: readonly RuleDelay[] = [];

class Entry implements WaitingFrame {
  frame: FrameInfo;
  sentAtMs: number;
  readonly latencyMs: number;
  /** When the frame arrives if nothing delays it. This is computed again when a held frame is released. */
  earliestMs: number;
  /**
   * Whether the user's test has called deliver() on this frame or a later one. Injected faults then no longer
   * stop it.
   */
  forced = false;
  delays: readonly RuleDelay[] = NO_DELAYS;
  dueAtMs: number | null = null;
  isWaiting = true;
  previous: Entry | null = null;
  next: Entry | null = null;
  readonly #queue: FrameQueue;

  constructor(queue: FrameQueue, frame: FrameInfo, sentAtMs: number, earliestMs: number) {
    this.#queue = queue;
    this.frame = frame;
    this.sentAtMs = sentAtMs;
    this.earliestMs = earliestMs;
    this.latencyMs = earliestMs - sentAtMs;
  }

  deliver(): void {
    this.#queue.force(this);
  }

  drop(): boolean {
    return this.#queue.drop(this);
  }
}
