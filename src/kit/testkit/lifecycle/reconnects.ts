/**
 * Waits for the clients that reset() has disconnected. A connection does not identify its client, and a cluster client may come back
 * with fewer connections than it had, so this watches their total.
 */
import { areTimersFaked, holdProcessFor, startClientTimer } from '../../../runtime/natives.js';
import type { Core } from '../core.js';
import type { Time } from '../time/time.js';

type Parts = Core & { readonly time: Time };

const POLL_MS = 10;
/** Time without a new connection, in which a client finishes its handshake and loads the slot map. */
const QUIET_MS = 30;
/** The usual clients have retried once by then. The slowest, an ioredis Cluster, waits 102 ms. */
const FIRST_RETRY_MS = 150;
/** For clients that never reconnect. Mocha gives a hook two seconds. */
const LIMIT_MS = 1000;

export class Reconnects {
  readonly #kit: Parts;
  #openAfterReset = 0;
  #expected = 0;

  constructor(kit: Parts) {
    this.#kit = kit;
  }

  /** Call it just before reset() closes all connections. */
  beforeDisconnect(): void {
    // The clients of a node that is down have lost their connections already, and are retrying.
    const isAnyDown = this.#kit.members.some(({ isRunning }) => !isRunning);
    this.#expected = Math.max(this.#open, isAnyDown ? this.#openAfterReset : 0);
  }

  /** Under fake timers, a client's retry timer would not fire. */
  get areExpected(): boolean {
    return this.#expected > 0 && !areTimersFaked();
  }

  async wait(): Promise<void> {
    let quietMs = 0;
    for (let waitedMs = POLL_MS; waitedMs <= LIMIT_MS; waitedMs += POLL_MS) {
      const before = this.#open;
      await this.#sleep();
      await this.#kit.time.settle();
      this.#kit.assertRunning();
      const open = this.#open;
      quietMs = open === before ? quietMs + POLL_MS : 0;
      if (quietMs >= QUIET_MS && open >= (waitedMs < FIRST_RETRY_MS ? this.#expected : 1)) return;
    }
  }

  afterReset(): void {
    this.#expected = 0;
    this.#openAfterReset = this.#open;
  }

  get #open(): number {
    return this.#kit.members.reduce((count, { connectionCount }) => count + connectionCount, 0);
  }

  /** On the clients' clock. Under `run` they are in other processes, and share the clock of the nodes. */
  #sleep(): Promise<void> {
    const { time } = this.#kit;
    if (time.hasCommonClock) return time.advance(POLL_MS);
    return holdProcessFor(new Promise((resolve) => startClientTimer(POLL_MS, resolve)));
  }
}
