/** When Linux gives up a client's connection whose packets are lost: after its keep-alive probes, or after its retransmissions. */
import type { Clock, Timer } from '../time/clock.js';

/** How long Linux retransmits unacknowledged data, with the default tcp_retries2 of 15. */
export const RETRANSMISSION_LIMIT_MS = 924_600;

/** Node.js asks for ten probes, one second apart. */
const PROBING_MS = 10 * 1000;
/** Linux rejects a delay of 0 and keeps its defaults: two hours, and then nine probes, 75 s apart. */
const SYSTEM_KEEP_ALIVE = { idleMs: 7_200_000, probingMs: 9 * 75_000 } as const;

/** The way between a client and its node. */
export interface Path {
  readonly clock: Clock;
  /** Packets are lost in at least one direction, so the client gets no acknowledgement. */
  losesPackets(): boolean;
  /** Calls `onChange` whenever that may have changed. @returns a function that ends this. */
  watch(onChange: () => void): () => void;
  /** The client has given up. Its kernel discards what it was still retransmitting. */
  abandon(): void;
}

/** It sets a timer only while packets are lost. Its times are on the steady clock. */
export class TcpTimeouts {
  readonly #path: Path;
  readonly #keepAliveMs: () => number | null;
  readonly #onTimeout: () => void;
  readonly #unwatch: () => void;
  /** When the node's machine last sent data or acknowledged some. */
  #heardAtMs: number;
  #lostSinceMs: number | null = null;
  #unacknowledgedSinceMs: number | null = null;
  #timer: Timer | null = null;

  /** @param keepAliveMs gives the socket's keep-alive delay, or null without keep-alive. */
  constructor(path: Path, keepAliveMs: () => number | null, onTimeout: () => void) {
    this.#path = path;
    this.#keepAliveMs = keepAliveMs;
    this.#onTimeout = onTimeout;
    this.#heardAtMs = path.clock.steadyMs();
    this.#unwatch = path.watch(() => this.#onPathChanged());
    this.#onPathChanged();
  }

  onReceived(): void {
    if (this.#lostSinceMs === null) this.#heardAtMs = this.#path.clock.steadyMs();
  }

  onSent(): void {
    if (this.#lostSinceMs === null) this.onReceived();
    else if (this.#unacknowledgedSinceMs === null) {
      this.#unacknowledgedSinceMs = this.#path.clock.steadyMs();
      this.restart();
    }
  }

  /** Sets the timer again, as is needed when the socket's keep-alive has changed. */
  restart(): void {
    const { clock } = this.#path;
    const dueMs = this.#deadlineMs();
    this.#timer?.cancel();
    this.#timer = null;
    if (dueMs === null) return;
    this.#timer = clock.schedule(clock.nowMs() + Math.max(0, dueMs - clock.steadyMs()), () => {
      this.stop();
      this.#path.abandon();
      this.#onTimeout();
    });
  }

  stop(): void {
    this.#unwatch();
    this.#lostSinceMs = null;
    this.restart();
  }

  #onPathChanged(): void {
    const isLost = this.#path.losesPackets();
    if (isLost === (this.#lostSinceMs !== null)) return;
    const nowMs = this.#path.clock.steadyMs();
    // A retransmission or a probe is answered as soon as packets pass again.
    if (!isLost && (this.#unacknowledgedSinceMs !== null || this.#firstLostProbeMs() <= nowMs))
      this.#heardAtMs = nowMs;
    this.#lostSinceMs = isLost ? nowMs : null;
    this.#unacknowledgedSinceMs = null;
    this.restart();
  }

  /** Linux sends no keep-alive probes while data are unacknowledged. */
  #deadlineMs(): number | null {
    if (this.#lostSinceMs === null) return null;
    if (this.#unacknowledgedSinceMs !== null) return this.#unacknowledgedSinceMs + RETRANSMISSION_LIMIT_MS;
    const delayMs = this.#keepAliveMs();
    if (delayMs === null) return null;
    return this.#firstLostProbeMs() + (delayMs === 0 ? SYSTEM_KEEP_ALIVE.probingMs : PROBING_MS);
  }

  /** Each probe before the loss was answered, and began the delay again. */
  #firstLostProbeMs(): number {
    const delayMs = this.#keepAliveMs();
    if (delayMs === null || this.#lostSinceMs === null) return Number.POSITIVE_INFINITY;
    const idleMs = delayMs || SYSTEM_KEEP_ALIVE.idleMs;
    return this.#heardAtMs + idleMs * (1 + Math.floor((this.#lostSinceMs - this.#heardAtMs) / idleMs));
  }
}
