/**
 * The clock jumps although an external service may still be working on a request, so that runs repeat. This
 * file adds a hint about that to a failed test.
 */
import type { Socket } from 'node:net';
import { realMonotonicMs } from '../../../runtime/natives.js';
import type { ExternalContact } from '../../waiting/socket-end.js';

/** The least skipped time that gets a hint. A test that waits for a service waits longer than this. */
export const MIN_HINTED_SKIP_MS = 20;
/** Only the latest contacts are kept while the clock does not jump. */
const MAX_CONTACTS = 100;

interface Connection {
  /**
   * Whether the peer has turned out to be a server in virtual time. Until that server accepts the connection,
   * it looks like an external service.
   */
  readonly isPaired: boolean;
}

/** The bytes that have passed in both directions. */
export function bytesTransferred({ bytesRead, bytesWritten }: Socket): number {
  return bytesRead + bytesWritten;
}

export class ExternalServiceHints {
  /** This test's latest contact on each connection to an external service, oldest first. */
  readonly #contacts = new Map<Connection, ExternalContact>();
  #skipped = { ms: 0, address: '' };

  add(connection: Connection, contact: ExternalContact): void {
    this.#contacts.delete(connection);
    this.#contacts.set(connection, contact);
    const [oldest = connection] = this.#contacts.keys();
    if (this.#contacts.size > MAX_CONTACTS) this.#contacts.delete(oldest);
  }

  onJumped(durationMs: number): void {
    let address: string | undefined;
    for (const [connection, { what, untilMs }] of this.#contacts) {
      if (connection.isPaired || untilMs <= realMonotonicMs()) this.#contacts.delete(connection);
      else address = what;
    }
    if (address !== undefined) this.#skipped = { ms: this.#skipped.ms + durationMs, address };
  }

  beginTest(): void {
    this.#contacts.clear();
    this.#skipped.ms = 0;
  }

  noteOnFailure(): string | null {
    const { ms, address } = this.#skipped;
    if (ms < MIN_HINTED_SKIP_MS) return null;
    return `The clock skipped ${ms} ms shortly after contact with ${address}, which runs in real time. If the test waits for that service to finish some work, use redis-test-cluster run, or set outsidePeers: 'always-real-time'.`;
  }
}
