/** The output of a container's server, across restarts. */
import type { CallEvent } from '../member/calls.js';

/** The number of recent lines that are kept when the log is trimmed. */
const MAX_LINES = 20_000;

export class ContainerLog {
  #lines: { readonly atMs: number; readonly event: CallEvent }[] = [];
  readonly #followers = new Set<(event: CallEvent) => void>();

  add(atMs: number, event: CallEvent): void {
    if (this.#lines.length >= 2 * MAX_LINES) this.#lines = this.#lines.slice(-MAX_LINES);
    this.#lines.push({ atMs, event });
    for (const follower of this.#followers) follower(event);
  }

  /** Returns the last `tail` log lines since a time, or all of them if `tail` is negative or not a number. */
  since(sinceMs: number, tail: number): CallEvent[] {
    const events = this.#lines.filter(({ atMs }) => atMs >= Math.round(sinceMs)).map(({ event }) => event);
    return tail >= 0 ? events.slice(Math.max(0, events.length - tail)) : events;
  }

  async follow(follower: (event: CallEvent) => void, until: Promise<unknown>): Promise<void> {
    this.#followers.add(follower);
    await until.finally(() => this.#followers.delete(follower));
  }
}
