/**
 * One end of a TCP connection, with the timers of Linux. It models three events: segments are lost, a
 * program does not read, or a program closes its socket. Half-open connections, late resets and partial
 * pipelines follow from that.
 *
 * A segment that is not lost arrives within the call that sends it, so there are no sequence numbers.
 * Retransmissions and probes with a known result get no timer, because each timer would interrupt the clock
 * when it skips idle time. catchUp() counts them later.
 */
import type { ByteString } from '../resp/byte-string.js';
import { Deque } from '../structures/deque.js';
import type { Clock } from '../time/clock.js';
import { type KeepAlive, ORPHAN_RETRIES, retransmissionAtMs, TCP_RETRIES } from './tcp-timeouts.js';

const SEGMENT_BYTES = 1448;
export const NEVER = Number.POSITIVE_INFINITY;
const ALL = Number.POSITIVE_INFINITY;

/** The data of a TCP segment, or null for a FIN. */
export type Segment = ByteString | Uint8Array | null;

export type TcpError = 'ETIMEDOUT' | 'ECONNRESET';

/** The program that has the socket. */
export interface TcpApplication {
  /** The receive window in bytes. */
  room(): number;
  onSegment(segment: Segment): void;
  onError(error: TcpError): void;
  /** Called when a segment from this end was lost. */
  onLost(segment: Segment): void;
}

/**
 * One end of a connection. Times are monotonic. Call catchUp() on both ends before anything changes, and
 * onTimer() at `dueAtMs`.
 */
export class TcpEnd {
  /** 'orphan' means that the program has closed the socket, and the kernel still sends the remaining data. */
  state: 'open' | 'orphan' | 'closed' = 'open';
  /** Whether the segments that this end sends are lost. */
  isCut = false;
  /** Whether this end gives up after its last retry. If not, it retransmits forever. */
  givesUp = true;
  peer: TcpEnd = this;
  /** The bytes that have not reached the peer. */
  queuedBytes = 0;
  /** The unacknowledged bytes, including delivered ones whose acknowledgement was lost. */
  unacknowledgedBytes = 0;
  readonly #clock: Clock;
  readonly #program: TcpApplication;
  #queue = new Deque<Segment>();
  /** The segments being delivered to the peer's program. Any that this end sends meanwhile must follow them. */
  readonly #arriving = new Deque<Segment>();
  /** Since when this end has waited for an acknowledgement; null if it is not waiting. */
  #waitingSinceMs: number | null = null;
  #retries = 0;
  /**
   * How many probes of a full receive window the peer has answered. They back off like retransmissions, but
   * do not count towards the limit.
   */
  #answeredRetries = 0;
  #isWindowFull = false;
  #keepAlive: KeepAlive | null = null;
  #heardAtMs: number;
  #lostProbes = 0;
  /** The earliest time of the next keep-alive probe. */
  #probeAfterMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, program: TcpApplication) {
    this.#clock = clock;
    this.#program = program;
    this.#heardAtMs = clock.steadyMs();
  }

  get isWaiting(): boolean {
    return this.#waitingSinceMs !== null;
  }

  get awaitsRetransmission(): boolean {
    return this.isWaiting && !this.#isWindowFull;
  }

  /** Whether this end is open, and no effect of an injected fault remains. */
  get isHealthy(): boolean {
    const isBusy = this.isWaiting || this.#arriving.length > 0;
    return this.state === 'open' && !this.isCut && !isBusy && this.#lostProbes === 0;
  }

  /**
   * Whether this end is closed or has sent its last retransmission, after which Linux waits one more interval
   * and then reports a timeout.
   */
  get hasGivenUp(): boolean {
    return this.state === 'closed' || this.#retries >= this.#lastRetry;
  }

  get dueAtMs(): number {
    if (this.state === 'closed' || this.#isAnswered) return NEVER;
    if (this.isWaiting) return this.#retryAtMs(this.isCut ? this.#lastRetry : this.#retries);
    const { count = 0, intervalMs = 0 } = this.#keepAlive ?? {};
    return this.#probeAtMs + (this.isCut ? Math.max(0, count - this.#lostProbes) * intervalMs : 0);
  }

  send(segment: Segment): void {
    if (this.state === 'closed') return;
    this.#queue.pushTail(segment);
    this.queuedBytes += segment?.length ?? 0;
    this.unacknowledgedBytes += segment?.length ?? 0;
    this.#waitingSinceMs ??= this.#clock.steadyMs();
    if (this.#queue.length === 1) this.#transmit(ALL);
  }

  /** Records that the program has closed its socket. The caller sends the FIN, unless it has already done so. */
  orphan(): void {
    if (this.state === 'open') this.state = 'orphan';
  }

  /** Closes this end and sends a reset, which is not repeated if it is lost. */
  reset(): void {
    this.discard();
    if (!this.isCut) this.peer.#fail('ECONNRESET');
  }

  /** Closes this end without notifying the peer or the program. */
  discard(): void {
    this.state = 'closed';
    this.#waitingSinceMs = null;
    if (this.#queue.length > 0) this.#take(ALL);
  }

  truncate(bytes: number): void {
    if (this.queuedBytes <= bytes) return;
    this.#queue = new Deque(this.#take(bytes));
    this.queuedBytes = bytes;
  }

  /**
   * Changes the keep-alive settings. Linux goes on counting the lost probes, and probes at once if the peer
   * has been silent for longer than the new delay.
   */
  setKeepAlive(keepAlive: KeepAlive | null): void {
    const settings = ['idleMs', 'intervalMs', 'count'] as const;
    if (settings.every((name) => keepAlive?.[name] === this.#keepAlive?.[name])) return;
    this.#keepAlive = keepAlive;
    if (!this.#isAnswered) this.#probeAfterMs = this.#clock.steadyMs();
  }

  /** A segment of the peer has arrived. */
  onHeard(atMs = this.#clock.steadyMs()): void {
    this.#heardAtMs = Math.max(this.#heardAtMs, atMs);
    this.#lostProbes = 0;
    this.#probeAfterMs = Number.NEGATIVE_INFINITY;
  }

  /** Resumes sending if the peer's program has made room in its full receive window. */
  onWindowUpdate(): void {
    if (this.#isWindowFull && !this.peer.isCut && this.peer.#program.room() > 0) this.retransmitNow();
  }

  retransmitNow(): void {
    if (this.isWaiting && !this.hasGivenUp) this.#transmit(ALL);
  }

  /** Counts the retransmissions and probes that were due, but had no timer. */
  catchUp(): void {
    const nowMs = this.#clock.steadyMs();
    const isAnswered = this.#isAnswered;
    if (!isAnswered && !this.isCut) return;
    if (this.isWaiting) {
      while (this.#retryAtMs(this.#retries) < nowMs && (isAnswered || !this.hasGivenUp)) this.#retries++;
      if (isAnswered) this.#answeredRetries = this.#retries;
    } else if (!isAnswered) {
      while (this.#probeAtMs < nowMs && this.#countProbe());
    } else if (this.#keepAlive !== null && this.#probeAtMs <= nowMs)
      this.#heardAtMs = nowMs - ((nowMs - this.#probeAtMs) % this.#keepAlive.idleMs);
  }

  /** Retransmits, probes or gives up. Linux sends no keep-alive probes while data is unacknowledged. */
  onTimer(): void {
    if (!this.isWaiting) this.#probe();
    else if (this.hasGivenUp) this.#fail('ETIMEDOUT');
    else {
      this.#retries++;
      // The peer can reply to the first segment before the others follow.
      if (this.#transmit(SEGMENT_BYTES)) this.retransmitNow();
    }
  }

  /** Whether the next keep-alive or window probe would get an answer that changes nothing. */
  get #isAnswered(): boolean {
    if (this.isCut || this.peer.isCut || this.peer.state === 'closed') return false;
    return this.isWaiting ? this.#isWindowFull : this.#lostProbes === 0;
  }

  get #lastRetry(): number {
    return this.givesUp
      ? this.#answeredRetries + (this.state === 'orphan' ? ORPHAN_RETRIES : TCP_RETRIES)
      : NEVER;
  }

  #retryAtMs(retriesBefore: number): number {
    return (this.#waitingSinceMs ?? NEVER) + retransmissionAtMs(retriesBefore + 1);
  }

  get #probeAtMs(): number {
    return Math.max(this.#heardAtMs + (this.#keepAlive?.idleMs ?? NEVER), this.#probeAfterMs);
  }

  /** Counts a keep-alive probe as lost. @returns false if no probe is left. */
  #countProbe(): boolean {
    if (this.#keepAlive === null || this.#lostProbes >= this.#keepAlive.count) return false;
    this.#lostProbes++;
    this.#probeAfterMs = this.#probeAtMs + this.#keepAlive.intervalMs;
    return true;
  }

  #probe(): void {
    if (this.#countProbe()) this.#transmit(0);
    else {
      this.#fail('ETIMEDOUT');
      this.reset();
    }
  }

  /** Sends up to `limit` queued bytes. @returns whether the peer's acknowledgement arrived. */
  #transmit(limit: number): boolean {
    const { peer } = this;
    if (this.isCut) {
      if (this.#queue.length > 0) this.#program.onLost(this.#queue.at(0));
      return false;
    }
    const isUnwanted = this.queuedBytes > 0 || (this.isWaiting && peer.hasGivenUp);
    if (peer.state === 'closed' || (peer.state === 'orphan' && isUnwanted)) {
      // The closed peer discards its unsent data, even if its reset is lost.
      peer.reset();
      return false;
    }
    const room = peer.#program.room();
    this.#isWindowFull = this.queuedBytes > room;
    const segments = this.#take(Math.min(limit, room));
    if (!peer.isCut) this.#onAcknowledged(segments.length > 0);
    if (segments.length > 0) peer.#onAcknowledged(false);
    this.#deliver(segments);
    return !peer.isCut;
  }

  #deliver(segments: readonly Segment[]): void {
    const arriving = this.#arriving;
    const isDelivering = arriving.length > 0;
    for (const segment of segments) arriving.pushTail(segment);
    if (isDelivering) return;
    for (; arriving.length > 0; arriving.popHead()) this.peer.#program.onSegment(arriving.at(0));
  }

  #onAcknowledged(hasProgressed: boolean): void {
    this.onHeard();
    this.unacknowledgedBytes = this.queuedBytes;
    if (this.#queue.length > 0 && !hasProgressed) return;
    this.#waitingSinceMs = this.#queue.length > 0 ? this.#clock.steadyMs() : null;
    this.#retries = 0;
    this.#answeredRetries = 0;
  }

  /** Removes the first bytes from the queue. */
  #take(bytes: number): Segment[] {
    const taken: Segment[] = [];
    for (let left = bytes; this.#queue.length > 0 && (left > 0 || this.queuedBytes === 0); ) {
      let segment = this.#queue.popHead();
      if (segment !== null && segment.length > left) {
        this.#queue.pushHead(segment.slice(left));
        segment = segment.slice(0, left);
      }
      left -= segment?.length ?? 0;
      this.queuedBytes -= segment?.length ?? 0;
      taken.push(segment);
    }
    return taken;
  }

  #fail(error: TcpError): void {
    const hasProgram = this.state === 'open';
    this.discard();
    if (hasProgram) this.#program.onError(error);
  }
}
