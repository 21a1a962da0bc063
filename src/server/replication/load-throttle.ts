/** Applies key-load-delay to a diskless load: the replica reads no faster than it loads, which slows the master's child down. */
import type { Timer } from '../time/clock.js';
import type { ReplicationHost } from './replication-host.js';
import type { SnapshotReceiver } from './snapshot-receiver.js';

/** How often the pace is checked again, because key-load-delay can change during the load. */
const CHECK_EVERY_MS = 100;

export class LoadThrottle {
  readonly #host: ReplicationHost;
  readonly #receiver: SnapshotReceiver;
  readonly #setBusy: (isBusy: boolean) => void;
  readonly #sinceMs: number;
  #countedBytes = 0;
  #keysPerByte = 0;
  #timer: Timer | null = null;

  /**
   * @param setBusy called repeatedly with true while loading lags behind the socket, and once with false when it has caught
   * up.
   */
  constructor(host: ReplicationHost, receiver: SnapshotReceiver, setBusy: (isBusy: boolean) => void) {
    this.#host = host;
    this.#receiver = receiver;
    this.#setBusy = setBusy;
    this.#sinceMs = host.clock.steadyMs();
  }

  /** Call when data has arrived or time has passed. */
  check(): void {
    const { clock, loading } = this.#host;
    const delayMs = loading?.keyDelayMs ?? 0;
    const leftMs = delayMs === 0 ? 0 : Math.floor(this.#sinceMs + this.#keys() * delayMs - clock.steadyMs());
    if (leftMs <= 0) {
      this.stop();
      return;
    }
    this.#timer?.cancel();
    this.#timer = clock.scheduleAfter(Math.min(leftMs, CHECK_EVERY_MS), () => this.check());
    this.#setBusy(true);
  }

  stop(): void {
    if (this.#timer === null) return;
    this.#timer.cancel();
    this.#timer = null;
    this.#setBusy(false);
  }

  /**
   * Estimates the keys received. They are counted only when the bytes have doubled, so all counts together read the
   * snapshot at most twice.
   */
  #keys(): number {
    const { receivedBytes } = this.#receiver;
    if (receivedBytes > 2 * this.#countedBytes) {
      this.#countedBytes = receivedBytes;
      this.#keysPerByte =
        (this.#host.loading?.countFirstKeys(this.#receiver.beginning()) ?? 0) / receivedBytes;
    }
    return this.#keysPerByte * receivedBytes;
  }
}
