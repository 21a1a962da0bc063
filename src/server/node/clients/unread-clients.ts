/**
 * During a diskless load, a replica serves its clients only after each loading-process-events-interval-bytes
 * (rdbLoadProgressCallback in rdb.c).
 */
import type { ClientReadMode } from '../../replication/replication-host.js';

export class DeferredClientReads<Client> {
  /** While true, no external client's input is read. See holdClients() in lifecycle/client-handover.ts. */
  areHeld = false;
  readonly #goOn: (client: Client) => void;
  readonly #unread = new Set<Client>();
  readonly #due = new Set<Client>();
  #isReading = true;

  constructor(goOn: (client: Client) => void) {
    this.#goOn = goOn;
  }

  /** True if the client's input must wait. read() or releaseClients() resumes it. */
  holds(client: Client): boolean {
    if (this.areHeld) return true;
    if (this.#isReading || this.#due.delete(client)) return false;
    this.#unread.add(client);
    return true;
  }

  read(when: ClientReadMode): void {
    this.#isReading = when === 'always';
    if (when !== 'once') this.#due.clear();
    if (when === 'not') return;
    for (const client of this.#unread) {
      if (when === 'once') this.#due.add(client);
      this.#goOn(client);
    }
    this.#unread.clear();
  }
}
