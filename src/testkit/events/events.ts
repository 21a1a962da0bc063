import { escaped } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { ClusterLogEntry, EventFilter } from '../../protocol/types/events.js';
import type { MessageNames } from '../faults/message.js';
import type { TestNode } from '../nodes/test-node.js';
import { type EventLog, filterEvents } from './event-log.js';
import { formatTimeline } from './timeline.js';

/** Events that an error shows. */
const SHOWN_EVENTS = 25;

export interface EventsOwner {
  readonly seed: number;
  readonly repeatLine: (() => string) | undefined;
  readonly log: EventLog;
  readonly nodes: readonly TestNode[];
  nowMs(): number;
}

export class Events {
  readonly #owner: EventsOwner;
  /** Zero of the timeline. */
  #timelineStartMs: number;
  /** Names of nodes for whoever prints messages and events. */
  readonly names: MessageNames;

  constructor(owner: EventsOwner) {
    this.#owner = owner;
    this.#timelineStartMs = owner.nowMs();
    const { nodes } = owner;
    this.names = {
      nodeOfHost: (host) => nodes.find(({ name }) => name === host) ?? null,
      nameOfId: (id) => nodes.find((node) => node.id === id)?.name ?? id.slice(0, 8),
    };
  }

  get events(): readonly ClusterLogEntry[] {
    return this.#owner.log.entries;
  }

  /** The cluster is ready: its timeline counts from now. */
  beginTimeline(): void {
    this.#timelineStartMs = this.#owner.nowMs();
  }

  /** The clock was shifted: later events must not fall before the start of the timeline. */
  shiftTimeline(byMs: number): void {
    if (this.#owner.nowMs() < this.#timelineStartMs) this.#timelineStartMs += byMs;
  }

  /** For the page and for reports. */
  get timelineStartMs(): number {
    return this.#timelineStartMs;
  }

  /** @param call that the errors name. */
  eventsWith(filter: EventFilter, call = 'eventsWith()'): readonly ClusterLogEntry[] {
    return filterEvents(this.events, filter, this.#owner.nodes, call);
  }

  timeline(options: EventFilter = {}): string {
    const since = options.since ?? this.#timelineStartMs;
    return formatTimeline(this.eventsWith({ ...options, since }, 'timeline()'), since, this.names.nameOfId);
  }

  /** The call that starts the same run again; '' for attached servers. */
  get repeatLine(): string {
    return this.#owner.repeatLine?.() ?? '';
  }

  /** A failure with the last events of the cluster and its seed. */
  failure(code: 'TIMEOUT', message: string): RedisTestClusterError {
    const events = this.timeline({ last: SHOWN_EVENTS });
    const repeat = this.repeatLine === '' ? '' : `\nrepeat it with\n  ${this.repeatLine}`;
    return new RedisTestClusterError(
      code,
      `${escaped(message)}\nlast events (seed ${this.#owner.seed}):\n${events === '' ? '(none)' : events}${repeat}`,
    );
  }
}
