/** The default timers of TCP on Linux. */

/** The retransmissions before Linux gives up a connection (tcp_retries2). */
export const TCP_RETRIES = 15;
/** The retransmissions for a socket that its program has closed (tcp_orphan_retries). */
export const ORPHAN_RETRIES = 8;

/** The time from the first transmission to a retransmission. The interval begins at 200 ms, and doubles up to 120 s. */
export function retransmissionAtMs(number: number): number {
  const doublings = Math.min(number, 10);
  return 200 * (2 ** doublings - 1) + 120_000 * (number - doublings);
}

/** When Linux gives up unacknowledged data: after 924.6 s. */
export const RETRANSMISSION_LIMIT_MS = retransmissionAtMs(TCP_RETRIES + 1);
/** The last retransmission of a closed socket: after 51 s. */
export const ORPHAN_LIMIT_MS = retransmissionAtMs(ORPHAN_RETRIES);

/** The wait until Linux resends data that it first sent `ageMs` ago. */
export function nextRetransmissionMs(ageMs: number): number {
  let number = 1;
  while (retransmissionAtMs(number) < ageMs) number++;
  return retransmissionAtMs(number) - ageMs;
}

/** TCP keep-alive settings. The connection ends one interval after the last unanswered probe. */
export interface KeepAlive {
  /** How long the connection must be idle before the first probe. */
  readonly idleMs: number;
  readonly count: number;
  readonly intervalMs: number;
}

const SYSTEM_KEEP_ALIVE: KeepAlive = { idleMs: 7_200_000, count: 9, intervalMs: 75_000 };
const LONGEST_KEEP_ALIVE_MS = 32_767_000;
const PROBES_OF_NODE_JS = { count: 10, intervalMs: 1000 };

/** The keep-alive settings that result from the setKeepAlive() calls on one socket. */
export class KeepAliveSetting {
  value: KeepAlive | null = null;
  #idleMs = 0;

  /**
   * Sets the delay before the first probe. Null turns keep-alive off. Linux rejects a delay that is 0 or too
   * long, and keeps the previous delay.
   */
  set(delayMs: number | null, probes = PROBES_OF_NODE_JS): void {
    if (delayMs && delayMs <= LONGEST_KEEP_ALIVE_MS) this.#idleMs = delayMs;
    if (delayMs === null) this.value = null;
    else this.value = this.#idleMs === 0 ? SYSTEM_KEEP_ALIVE : { idleMs: this.#idleMs, ...probes };
  }
}

/**
 * The settings for the directive `tcp-keepalive`: three probes, a third of the delay apart (anetKeepAlive of
 * anet.c).
 */
export function keepAliveOfRedis(seconds: number): KeepAlive | null {
  if (seconds === 0) return null;
  return { idleMs: seconds * 1000, count: 3, intervalMs: Math.max(1, Math.floor(seconds / 3)) * 1000 };
}
