/** The clock jumps although a service outside may still be working on a request, so that runs repeat. A failed test is told of that. */
import { realMonotonicMs } from '../../runtime/natives.js';
import type { Contact } from '../waiting/socket-end.js';

/** A test that waits for a service waits for longer than this. */
export const NOTABLE_SKIP_MS = 20;
/** Only the latest contacts are kept while the clock does not jump. */
const MAX_CONTACTS = 100;

interface Connection {
  /** A server inside may accept it a moment after it has looked like a contact. */
  readonly isPaired: boolean;
}

export class RecentContacts {
  /** Oldest first. */
  readonly #contacts = new Map<Connection, Contact>();
  #skipped = { ms: 0, address: '' };

  add(connection: Connection, contact: Contact): void {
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
    this.#skipped.ms = 0;
  }

  noteOnFailure(): string | null {
    const { ms, address } = this.#skipped;
    if (ms < NOTABLE_SKIP_MS) return null;
    return `The clock skipped ${ms} ms shortly after contact with ${address}, which runs in real time. If the test waits for that service to finish some work, use redis-test-cluster run, or set outsidePeers: 'always-real-time'.`;
  }
}
