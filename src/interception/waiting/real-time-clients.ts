/** Notices a real-time client that is still sending commands when advance() stops waiting and skips time. */
import { selectConnections } from '../../kit/components/clients/connections.js';
import type { Kit } from '../../kit/components/kit.js';

export const SKIPPED_PAST_CLIENT_WARNING =
  'advance() has waited for maxHold, and now skips time beside a program that is still sending commands. Its timers are real, so keys that it renews, such as a lock, can expire. To wait at real speed, sleep with setTimeout() instead.';

export class RealTimeClients {
  /** By session, the bytes that its node had read when advance() began. */
  readonly #bytes = new WeakMap<object, number>();
  readonly #kits: readonly Kit[];

  constructor(kits: readonly Kit[]) {
    this.#kits = kits;
    for (const session of this.#sessions) this.#bytes.set(session, session.bytesIn);
  }

  /**
   * Whether a client outside virtual time has sent commands since advance() began.
   * @param isOnClock tells from a client's local port whether it runs in virtual time.
   */
  haveSent(isOnClock: (port: number) => boolean): boolean {
    return this.#sessions.some((session) => {
      if (session.bytesIn <= (this.#bytes.get(session) ?? 0)) return false;
      // An infinite byte count makes later calls skip this client.
      this.#bytes.set(session, Number.POSITIVE_INFINITY);
      return !isOnClock(Number(session.address.split(':').at(-1)));
    });
  }

  get #sessions() {
    return this.#kits.flatMap(({ members }) => selectConnections(members, {})).map(({ session }) => session);
  }
}
