/** Queries of the event log: filters, the timeline, and the events that a timeout shows. */

import { findNode } from '../../../api/node-names.js';
import type { ClusterLogEntry, EventFilter } from '../../../api/types/events.js';
import { describeValue, escapeControlCharacters, throwInvalidArgument } from '../../../base/arguments.js';
import { toUnixMs } from '../../../base/duration.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { requireSyncCallback } from '../../../base/sync-callback.js';
import type { DeploymentState } from '../deployment-state.js';
import { formatTimeline } from './timeline.js';

/** The number of recent events that a timeout error shows. */
const SHOWN_EVENTS = 25;

export class EventQueries {
  /** Time zero of the timeline: the end of the start, or of the last reset(). */
  timelineStartMs: number;
  readonly #kit: DeploymentState;

  constructor(kit: DeploymentState) {
    this.#kit = kit;
    this.timelineStartMs = kit.clockController.clock.nowMs();
  }

  beginTimeline(): void {
    this.timelineStartMs = this.#kit.clockController.clock.nowMs();
  }

  /**
   * Moves the start of the timeline after the clock was set back, so that later events do not fall before it.
   */
  shiftTimeline(byMs: number): void {
    if (this.#kit.clockController.clock.nowMs() < this.timelineStartMs) this.timelineStartMs += byMs;
  }

  /**
   * Returns the events that match a filter.
   * @throws RedisTestClusterError INVALID_ARGUMENT for a filter that can match nothing.
   */
  eventsWith(filter: EventFilter, call = 'eventsWith()'): readonly ClusterLogEntry[] {
    const { last, match } = filter;
    const kinds = filter.kind === undefined ? null : new Set([filter.kind].flat());
    const node = filter.node === undefined ? null : this.#nameOf(call, filter.node);
    const since =
      filter.since === undefined ? Number.NEGATIVE_INFINITY : toUnixMs(call, 'since', filter.since);
    const until =
      filter.until === undefined ? Number.POSITIVE_INFINITY : toUnixMs(call, 'until', filter.until);
    if (until < since) throwInvalidArgument(call, `until (${until}) must not be before since (${since})`);
    const matches = match === undefined ? null : requireSyncCallback(call, 'match', match);
    const found = this.#kit.log.entries.filter(
      (entry) =>
        (kinds === null || kinds.has(entry.event.kind)) &&
        (node === null || entry.node === node) &&
        entry.atMs >= since &&
        entry.atMs <= until &&
        (matches === null || matches(entry)),
    );
    return last === undefined ? found : found.slice(Math.max(0, found.length - last));
  }

  timeline(options: EventFilter = {}): string {
    const since = options.since ?? this.timelineStartMs;
    const entries = this.eventsWith({ ...options, since }, 'timeline()');
    return formatTimeline(entries, since, this.#kit.names.nameOfId);
  }

  /** The source code of the call that starts the same run again; '' for attached servers. */
  get repeatLine(): string {
    return this.#kit.startContext.repeatLine?.() ?? '';
  }

  /** Builds the TIMEOUT error of a wait, with the last events and the seed. */
  timeout(message: string, details?: string): RedisTestClusterError {
    const events = this.timeline({ last: SHOWN_EVENTS }) || '(none)';
    const repeat = this.repeatLine === '' ? '' : `\nrepeat it with\n  ${this.repeatLine}`;
    return new RedisTestClusterError(
      'TIMEOUT',
      `${escapeControlCharacters(message)}${details === undefined ? '' : `\n${details}`}\nlast events (seed ${this.#kit.startContext.seed}):\n${events}${repeat}`,
    );
  }

  /** Resolves a filter's `node` to its name. A removed node is still found by the name in its events. */
  #nameOf(call: string, given: NonNullable<EventFilter['node']>): string {
    const { members, log } = this.#kit;
    const name = typeof given === 'object' ? given?.name : given;
    if (name === 'cluster') return name;
    return (
      findNode(members, name)?.name ??
      log.entries.find(({ node }) => node === name)?.node ??
      throwInvalidArgument(
        call,
        `node must be a node of this ${this.#kit.noun}, its host:port, its port or its id, got ${describeValue(given)}; there are ${members.map((node) => node.name).join(', ')}`,
      )
    );
  }
}
