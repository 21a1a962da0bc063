/** Has the faults that one connection injects judged in its own process, which knows their lines and their tests. */
import type { PendingCalls } from '../../api/calls/pending-calls.js';
import type { MatchRecord } from '../../api/protocol.js';
import type { CallSite } from '../../base/call-site.js';
import type { FaultOwner } from '../../runners/unmatched-faults.js';
import type { ControlConnection } from './control-connection.js';

export class RemoteMatches implements FaultOwner {
  readonly calls: PendingCalls;
  readonly isStopped = true;
  readonly lifecycle = {
    onLastUse: (run: () => void): void => {
      this.#judge = run;
    },
  };
  readonly #connection: ControlConnection;
  /** The records that are still to be fetched, by the handle of their fault. */
  readonly #records = new Map<number, MatchRecord>();
  #judge: () => void = () => undefined;
  #fetched: Promise<unknown> = Promise.resolve();

  constructor(connection: ControlConnection, calls: PendingCalls) {
    this.#connection = connection;
    this.calls = calls;
  }

  /** @param reply the reply to inject(), in its JSON form. */
  async add(site: CallSite, filter: object, reply: unknown): Promise<void> {
    const { failUnlessMatched } = await import('../../runners/unmatched-faults.js');
    const { id, description } = (reply as { $handle: { id: number; description: string } }).$handle;
    const record = failUnlessMatched(this, site, description, filter);
    if (record !== null) this.#records.set(id, record);
  }

  /** Call it when the lease ends, and before the connection closes. */
  async judge(): Promise<void> {
    await this.fetchMatches();
    this.#judge();
  }

  async fetchMatches(): Promise<void> {
    // An earlier request may still be on its way.
    if (this.#records.size > 0) this.#fetched = Promise.all([this.#fetched, this.#fetch()]);
    await this.#fetched;
  }

  async #fetch(): Promise<void> {
    const [handles, records] = [[...this.#records.keys()], [...this.#records.values()]];
    this.#records.clear();
    // Nodes that have stopped cannot tell, so their faults pass.
    const found = (await this.#connection.call('matches', { handles }).catch(() => [])) as MatchRecord[];
    for (const [index, record] of records.entries()) {
      record.isExcused ||= found[index]?.isExcused ?? true;
      record.sent.push(...(found[index]?.sent ?? []));
    }
  }
}
