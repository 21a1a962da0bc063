/** What the server of a container has printed, in all its starts. */
import type { CallEvent } from '../member/calls.js';

/** Older lines are dropped. */
const MAX_LINES = 20_000;

export class ContainerLog {
  #lines: { readonly atMs: number; readonly event: CallEvent }[] = [];
  readonly #followers = new Set<(event: CallEvent) => void>();

  add(atMs: number, event: CallEvent): void {
    if (this.#lines.length >= 2 * MAX_LINES) this.#lines = this.#lines.slice(-MAX_LINES);
    this.#lines.push({ atMs, event });
    for (const follower of this.#followers) follower(event);
  }

  /** @param tail the number of lines; all if it is no number from 0 on. */
  since(sinceMs: number, tail: number): CallEvent[] {
    const events = this.#lines.filter(({ atMs }) => atMs >= Math.round(sinceMs)).map(({ event }) => event);
    return tail >= 0 ? events.slice(Math.max(0, events.length - tail)) : events;
  }

  async follow(follower: (event: CallEvent) => void, until: Promise<unknown>): Promise<void> {
    this.#followers.add(follower);
    await until.finally(() => this.#followers.delete(follower));
  }
}
