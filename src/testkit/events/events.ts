import { escaped } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { ClusterLogEntry, EventFilter } from '../../protocol/types/events.js';
import type { Core } from '../core.js';
import { filterEvents } from './event-log.js';
import { formatTimeline } from './timeline.js';

/** Events that an error shows. */
const SHOWN_EVENTS = 25;

export class Events {
  readonly #kit: Core;
  /** Zero of the timeline. */
  #timelineStartMs: number;

  constructor(kit: Core) {
    this.#kit = kit;
    this.#timelineStartMs = kit.pump.clock.nowMs();
  }

  /** The cluster is ready: its timeline counts from now. */
  beginTimeline(): void {
    this.#timelineStartMs = this.#kit.pump.clock.nowMs();
  }

  /** The clock was shifted: later events must not fall before the start of the timeline. */
  shiftTimeline(byMs: number): void {
    if (this.#kit.pump.clock.nowMs() < this.#timelineStartMs) this.#timelineStartMs += byMs;
  }

  /** For the page and for reports. */
  get timelineStartMs(): number {
    return this.#timelineStartMs;
  }

  /** @param call that the errors name. */
  eventsWith(filter: EventFilter, call = 'eventsWith()'): readonly ClusterLogEntry[] {
    return filterEvents(this.#kit.log.entries, filter, this.#kit.members, call);
  }

  timeline(options: EventFilter = {}): string {
    const since = options.since ?? this.#timelineStartMs;
    return formatTimeline(
      this.eventsWith({ ...options, since }, 'timeline()'),
      since,
      this.#kit.names.nameOfId,
    );
  }

  /** The call that starts the same run again; '' for attached servers. */
  get repeatLine(): string {
    return this.#kit.foundation.repeatLine?.() ?? '';
  }

  /** A failure with the last events of the cluster and its seed. */
  failure(code: 'TIMEOUT', message: string): RedisTestClusterError {
    const events = this.timeline({ last: SHOWN_EVENTS });
    const repeat = this.repeatLine === '' ? '' : `\nrepeat it with\n  ${this.repeatLine}`;
    return new RedisTestClusterError(
      code,
      `${escaped(message)}\nlast events (seed ${this.#kit.foundation.seed}):\n${events === '' ? '(none)' : events}${repeat}`,
    );
  }
}
