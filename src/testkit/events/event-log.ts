/** What happened in a cluster, in order, with virtual times: the last few thousand events. */

import { invalid, show } from '../../base/arguments.js';
import { answersAtOnce } from '../../base/at-once.js';
import { BoundedLog } from '../../base/bounded-log.js';
import { toUnixMs } from '../../base/duration.js';
import { findNode, type NamedNode } from '../../protocol/node-names.js';
import type { ClusterLogEntry, EventFilter } from '../../protocol/types/events.js';
import { truncateFields } from './truncation.js';

export class EventLog {
  readonly #log = new BoundedLog<ClusterLogEntry>({
    entries: 10_000,
    bytes: 32_000_000,
    truncate: truncateFields,
  });
  readonly #listeners = new Set<(entry: ClusterLogEntry) => void>();
  /** Events recorded since the start, also those that were dropped. */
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

  /** Is told of every event at its moment. @returns a function that ends it. */
  onEvent(listener: (entry: ClusterLogEntry) => void): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  }

  clear(): void {
    this.#log.clear();
  }
}

/**
 * The entries that a filter lets through.
 * @param nodes those of the cluster; nodes that left are known by what they reported.
 * @throws RedisTestClusterError INVALID_ARGUMENT for a filter that could let nothing through.
 */
export function filterEvents(
  entries: readonly ClusterLogEntry[],
  filter: EventFilter,
  nodes: readonly NamedNode[] = [],
  call = 'eventsWith()',
): ClusterLogEntry[] {
  const { last, match } = filter;
  const kinds = filter.kind === undefined ? null : new Set([filter.kind].flat());
  const node = filter.node === undefined ? null : reporterOf(call, filter.node, entries, nodes);
  const since = filter.since === undefined ? null : toUnixMs(call, 'since', filter.since);
  const until = filter.until === undefined ? null : toUnixMs(call, 'until', filter.until);
  if (since !== null && until !== null && until < since)
    invalid(call, `until (${until}) must not be before since (${since})`);
  const matches = match === undefined ? null : answersAtOnce(call, 'match', match, 'an event');
  const found = entries.filter(
    (entry) =>
      (kinds === null || kinds.has(entry.event.kind)) &&
      (node === null || entry.node === node) &&
      (since === null || entry.atMs >= since) &&
      (until === null || entry.atMs <= until) &&
      (matches === null || matches(entry)),
  );
  return last === undefined ? found : found.slice(Math.max(0, found.length - last));
}

function reporterOf(
  call: string,
  given: NonNullable<EventFilter['node']>,
  entries: readonly ClusterLogEntry[],
  nodes: readonly NamedNode[],
): string {
  const name = typeof given === 'object' ? given?.name : given;
  if (name === 'cluster') return name;
  const known = findNode(nodes, name);
  if (known !== undefined) return known.name;
  if (typeof name === 'string' && entries.some(({ node }) => node === name)) return name;
  return invalid(
    call,
    `node must be a node of this cluster, its host:port, its port or its id, got ${show(given)}; there are ${nodes.map((node) => node.name).join(', ')}`,
  );
}
