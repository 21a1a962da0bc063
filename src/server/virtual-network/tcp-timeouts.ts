/** When Linux gives up one end of a connection: after its keep-alive or window probes, after its retransmissions, or at the peer's reset. */
import type { Clock, Timer } from '../time/clock.js';

/** How long Linux retransmits unacknowledged data, with the default tcp_retries2 of 15. */
export const RETRANSMISSION_LIMIT_MS = 924_600;
/** After its last retransmission, Linux only waits for the longest timeout. */
const LAST_RETRANSMISSION_MS = RETRANSMISSION_LIMIT_MS - 120_000;
/** The last of the eight retries that the default tcp_orphan_retries gives a closed socket. Linux waits as long again, but sends nothing more. */
export const ORPHAN_LIMIT_MS = 51_000;
const ORPHAN_LIFETIME_MS = 102_200;

/** The wait until Linux resends data that it first sent `ageMs` ago. It begins after 200 ms, and doubles the interval. */
export function nextRetransmissionMs(ageMs: number): number {
  let atMs = 200;
  while (atMs < ageMs) atMs = 2 * atMs + 200;
  return atMs - ageMs;
}

/** Linux probes a full window after 200 ms, doubles the interval up to 120 s, and gives up after tcp_retries2 lost probes. */
function endOfWindowProbesMs(fullAtMs: number, lostAtMs: number): number {
  let atMs = fullAtMs;
  for (let lost = 0, intervalMs = 200; lost <= 15; intervalMs = Math.min(2 * intervalMs, 120_000)) {
    atMs += intervalMs;
    if (atMs > lostAtMs) lost++;
  }
  return atMs;
}

/** The keep-alive probes that may go without an answer. The connection ends one interval after the last. */
export interface Probes {
  readonly count: number;
  readonly intervalMs: number;
}

export interface KeepAlive extends Probes {
  /** The silence before the first probe. */
  readonly idleMs: number;
}

export type TcpError = 'ETIMEDOUT' | 'ECONNRESET';

/** The way between a client and its node. */
export interface Path {
  readonly clock: Clock;
  /** Packets are lost in at least one direction, so neither end gets an acknowledgement. */
  losesPackets(): boolean;
  /** Calls `onChange` whenever that may have changed. @returns a function that ends this. */
  watch(onChange: () => void): () => void;
}

/** It sets a timer only while the connection is heading for its end. Its times are on the steady clock. */
export class TcpTimeouts {
  readonly #path: Path;
  readonly #onEnd: (error: TcpError) => void;
  /** Null once it has stopped. */
  #unwatch: (() => void) | null;
  #keepAlive: KeepAlive | null = null;
  /** When the peer last sent data or acknowledged some. */
  #heardAtMs: number;
  #keepAliveSetAtMs = Number.NEGATIVE_INFINITY;
  #unacknowledgedSinceMs: number | null = null;
  /** The time spent on lost probes under former keep-alive settings. Linux goes on counting them. */
  #probedMs = 0;
  /** Packets pass again after a lost probe, and this is when the keep-alive timer next fires. */
  #reprobeAtMs: number | null = null;
  #windowFullSinceMs: number | null = null;
  #lostAtMs = 0;
  #isLost = false;
  #isOrphan = false;
  #isForgotten = false;
  #peerLingersUntilMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | null = null;
  readonly #onLastLost: (() => void) | undefined;
  /** Set once the last retransmission has been lost. */
  #givesUpAtMs: number | null = null;

  /** @param onLastLost is called when the last retransmission has been lost, after which no heal saves the connection. */
  constructor(path: Path, onEnd: (error: TcpError) => void, onLastLost?: () => void) {
    this.#onLastLost = onLastLost;
    this.#path = path;
    this.#onEnd = onEnd;
    this.#heardAtMs = path.clock.steadyMs();
    this.#unwatch = path.watch(() => this.#onPathChanged());
    this.#onPathChanged();
  }

  setKeepAlive(keepAlive: KeepAlive | null): void {
    const settings = ['idleMs', 'intervalMs', 'count'] as const;
    if (settings.every((name) => keepAlive?.[name] === this.#keepAlive?.[name])) return;
    this.#countAnsweredProbes();
    // Linux counts probes, so the interval that has begun counts in full.
    const reprobeMs = this.#isLost ? this.#nextReprobeMs() : null;
    if (reprobeMs !== null) this.#probedMs += reprobeMs - this.#nextProbeMs();
    this.#keepAlive = keepAlive;
    this.#reprobeAtMs = null;
    this.#keepAliveSetAtMs = this.#path.clock.steadyMs();
    this.#restart();
  }

  onReceived(): void {
    if (!this.#isAnswered) return;
    this.#heardAtMs = this.#path.clock.steadyMs();
    if (this.#reprobeAtMs === null) return;
    this.#reprobeAtMs = null;
    this.#restart();
  }

  onSent(): void {
    if (this.#isAnswered) this.onReceived();
    else if (this.#unacknowledgedSinceMs === null) {
      this.#unacknowledgedSinceMs = this.#path.clock.steadyMs();
      this.#reprobeAtMs = null;
      this.#restart();
    }
  }

  /** More was written than a peer that does not read has room for. That counts only once the data reach it. */
  onWindowFull(): void {
    if (this.#isAnswered) this.#windowFullSinceMs ??= this.#path.clock.steadyMs();
  }

  /** The data that waited for room are sent. */
  onWindowOpen(): void {
    if (this.#windowFullSinceMs === null) return;
    this.#windowFullSinceMs = null;
    this.onSent();
  }

  /** The program has closed the socket. The kernel goes on retransmitting its data and its FIN for a while. */
  onOrphaned(): void {
    if (!this.#isLost) this.stop();
    this.#isOrphan = true;
    this.#unacknowledgedSinceMs ??= this.#path.clock.steadyMs();
    this.#restart();
  }

  get isForgotten(): boolean {
    return this.#isForgotten;
  }

  /** Until when the kernel keeps this socket after its program has closed it unheard. */
  get lingersUntilMs(): number {
    if (!this.#isOrphan || this.#unacknowledgedSinceMs === null) return Number.NEGATIVE_INFINITY;
    return this.#unacknowledgedSinceMs + ORPHAN_LIFETIME_MS;
  }

  /** The peer has given up unheard, and answers data with a reset. A probe gets a reset only once the peer's socket is gone. */
  onForgotten(peerLingersUntilMs = Number.NEGATIVE_INFINITY): void {
    this.#peerLingersUntilMs = peerLingersUntilMs;
    this.#isForgotten = true;
    this.#restart();
  }

  stop(): void {
    this.#unwatch?.();
    this.#unwatch = null;
    this.#restart();
  }

  get #isAnswered(): boolean {
    return !this.#isLost && !this.#isForgotten;
  }

  /** Packets pass again, but the last probe was lost before that. Only data can still save the connection. */
  get #isOutOfProbes(): boolean {
    return this.#reprobeAtMs !== null && this.#reprobeAtMs >= this.#endOfProbesMs();
  }

  #restart(): void {
    const { clock } = this.#path;
    const dueMs = this.#deadlineMs();
    this.#timer?.cancel();
    this.#timer = null;
    if (dueMs === Number.POSITIVE_INFINITY) return;
    const lastMs = this.#lastRetransmissionMs();
    this.#timer = clock.schedule(clock.nowMs() + Math.max(0, (lastMs ?? dueMs) - clock.steadyMs()), () => {
      if (lastMs === null) {
        this.stop();
        this.#onEnd(this.#isLost || this.#isOutOfProbes ? 'ETIMEDOUT' : 'ECONNRESET');
        return;
      }
      this.#givesUpAtMs = dueMs;
      this.#restart();
      this.#onLastLost?.();
    });
  }

  /** @returns null unless data are being retransmitted, and their last retransmission is yet to be reported. */
  #lastRetransmissionMs(): number | null {
    if (this.#onLastLost === undefined || this.#givesUpAtMs !== null || this.#isOrphan) return null;
    if (!this.#isLost || this.#unacknowledgedSinceMs === null || this.#windowFullSinceMs !== null)
      return null;
    return this.#unacknowledgedSinceMs + LAST_RETRANSMISSION_MS;
  }

  #onPathChanged(): void {
    const isLost = this.#path.losesPackets();
    if (isLost === this.#isLost || this.#givesUpAtMs !== null) return;
    this.#countAnsweredProbes();
    this.#isLost = isLost;
    if (isLost) this.#lostAtMs = this.#path.clock.steadyMs();
    this.#probedMs = 0;
    const hasData = this.#unacknowledgedSinceMs !== null || this.#windowFullSinceMs !== null;
    this.#reprobeAtMs = isLost || hasData ? null : this.#nextReprobeMs();
    if (this.#isAnswered) {
      // A retransmission is answered as soon as packets pass again.
      if (hasData) this.#heardAtMs = this.#path.clock.steadyMs();
      this.#unacknowledgedSinceMs = null;
      if (this.#isOrphan) this.stop();
    }
    this.#restart();
  }

  /** Linux sends no keep-alive probes while data are unacknowledged, or wait for room in the peer's window. */
  #deadlineMs(): number {
    if (this.#unwatch === null) return Number.POSITIVE_INFINITY;
    if (this.#givesUpAtMs !== null) return this.#givesUpAtMs;
    if (this.#isOutOfProbes) return this.#endOfProbesMs();
    if (this.#isAnswered) return Number.POSITIVE_INFINITY;
    if (!this.#isLost)
      return this.#windowFullSinceMs ?? this.#unacknowledgedSinceMs ?? this.#firstRefusedProbeMs();
    if (this.#windowFullSinceMs !== null) return endOfWindowProbesMs(this.#windowFullSinceMs, this.#lostAtMs);
    if (this.#unacknowledgedSinceMs === null) return this.#endOfProbesMs();
    return this.#unacknowledgedSinceMs + (this.#isOrphan ? ORPHAN_LIMIT_MS : RETRANSMISSION_LIMIT_MS);
  }

  /** Keep-alive that is switched on after a longer silence probes at once. */
  #nextProbeMs(): number {
    if (this.#keepAlive === null) return Number.POSITIVE_INFINITY;
    return Math.max(this.#heardAtMs + this.#keepAlive.idleMs, this.#keepAliveSetAtMs);
  }

  #firstRefusedProbeMs(): number {
    const firstMs = this.#reprobeAtMs ?? this.#nextProbeMs();
    if (this.#keepAlive === null || firstMs >= this.#peerLingersUntilMs) return firstMs;
    const { idleMs } = this.#keepAlive;
    return firstMs + Math.ceil((this.#peerLingersUntilMs - firstMs) / idleMs) * idleMs;
  }

  #endOfProbesMs(): number {
    const { count = 0, intervalMs = 0 } = this.#keepAlive ?? {};
    return this.#nextProbeMs() + Math.max(0, count * intervalMs - this.#probedMs);
  }

  /** @returns null if no probe has been lost. */
  #nextReprobeMs(): number | null {
    const firstMs = this.#nextProbeMs();
    const sinceMs = this.#path.clock.steadyMs() - firstMs;
    if (this.#keepAlive === null || sinceMs < 0) return null;
    const { intervalMs } = this.#keepAlive;
    return firstMs + Math.ceil(sinceMs / intervalMs) * intervalMs;
  }

  /** Each probe so far was answered, and began the delay again. */
  #countAnsweredProbes(): void {
    const nowMs = this.#path.clock.steadyMs();
    const firstMs = this.#reprobeAtMs ?? this.#nextProbeMs();
    const areAnswered = this.#isAnswered || (!this.#isLost && firstMs < this.#peerLingersUntilMs);
    if (areAnswered && this.#keepAlive !== null && firstMs <= nowMs)
      this.#heardAtMs = nowMs - ((nowMs - firstMs) % this.#keepAlive.idleMs);
  }
}
