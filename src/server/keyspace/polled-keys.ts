/** Tells a client that polls a key up to its deadline from one that has slept for exactly the TTL. */

/** Lookups count for this long before the deadline. More would take a test that splits its sleep into parts for a poller. */
const WINDOW_MS = 20;

interface Lookups {
  readonly deadlineMs: number;
  readonly firstMs: number;
  lastMs: number;
}

export class PolledKeys {
  /** By the key's entry. */
  readonly #lookups = new WeakMap<object, Lookups>();

  onLookup(entry: object, deadlineMs: number, nowMs: number): void {
    if (deadlineMs - nowMs > WINDOW_MS) return;
    const known = this.#lookups.get(entry);
    if (known?.deadlineMs === deadlineMs) known.lastMs = nowMs;
    else this.#lookups.set(entry, { deadlineMs, firstMs: nowMs, lastMs: nowMs });
  }

  /** It takes lookups in two different milliseconds. A sleep for the TTL that follows those ends after the deadline. */
  has(entry: object, deadlineMs: number): boolean {
    const known = this.#lookups.get(entry);
    return known?.deadlineMs === deadlineMs && known.lastMs > known.firstMs;
  }
}
