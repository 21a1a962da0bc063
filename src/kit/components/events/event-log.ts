/** What happened in a cluster, in order, with virtual times: the last few thousand events. */

import type { ClusterLogEntry } from '../../../api/types/events.js';
import { BoundedLog } from '../../../base/bounded-log.js';
import { truncateFields } from './truncation.js';

export class EventLog {
  readonly #log = new BoundedLog<ClusterLogEntry>({
    entries: 10_000,
    bytes: 32_000_000,
    truncate: truncateFields,
  });
  readonly #listeners = new Set<(entry: ClusterLogEntry) => void>();
  /** The number of events recorded since the start, including those dropped from the log. */
  total = 0;

  record(entry: ClusterLogEntry): void {
    this.total++;
    const kept = entry.event.kind === 'command' ? truncateFields(entry) : entry;
    this.#log.add(kept);
    for (const listener of this.#listeners) listener(kept);
  }

  /** The recorded events, oldest first. */
  get entries(): readonly ClusterLogEntry[] {
    return this.#log.entries;
  }

  /** Calls the listener for every new event. @returns a function that removes it. */
  onEvent(listener: (entry: ClusterLogEntry) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  clear(): void {
    this.#log.clear();
  }
}
