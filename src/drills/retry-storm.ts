/** Finds retries without a pause. It looks at the gaps between those of each client, so the number of clients does not matter. */

/** The name by which `ignore` accepts them. */
export const RETRIES = 'retries';
/** Only what a gap has beyond this is a pause. In virtual time, a client without any delay reconnects every 10 ms. */
const PAUSE_MS = 20;
/** Retries that go on for this long are a storm. Correct clients reach about 200 ms. */
const STORM_MS = 3000;
/** The pauses that a storm may have in all. A loaded machine stalls the process, often and briefly. */
const STALLED_MS = STORM_MS / 3;
/** Fewer than this share of a storm's gaps are pauses. */
const SHARE_OF_PAUSES = 0.45;
/** A longer gap is taken for a backoff, and ends the streak. */
const LONGEST_STALL_MS = 300;
/** Retries without a pause for this long may be the start of a storm. */
const SUSPICIOUS_MS = 300;
/** Traffic that lacks such a pause on healthy nodes is not judged. Its commands pile up, and each may well wait before its retry. */
const HEALTHY_PAUSE_MS = 200;

export interface Storm {
  readonly durationMs: number;
  readonly count: number;
  /** The error reply to its last retry; null if that was an attempt to connect. */
  readonly error: string | null;
}

/**
 * The latest retries that have had no pause, apart from stalls. Most of their gaps must be short, which those of a few
 * patient clients are not. They must also fill most of the time, which many clients that retry together do not.
 */
export class RetryStreak {
  #startMs = 0;
  #endMs = Number.NEGATIVE_INFINITY;
  #pausedMs = 0;
  #pauses = 0;
  #count = 0;

  get mayBeStorm(): boolean {
    return this.#endMs - this.#startMs >= SUSPICIOUS_MS && this.#isUsualGapShort;
  }

  /** Whether a backoff has followed the latest retry. */
  hasEndedAt(nowMs: number): boolean {
    return nowMs - this.#endMs > LONGEST_STALL_MS;
  }

  /**
   * Notes an error reply, or with null an attempt to connect.
   * @param gapMs for how long the client has waited, if that is known.
   * @returns the storm that it completes. A streak ends once it is long enough to be judged.
   */
  add(atMs: number, error: string | null, gapMs = atMs - this.#endMs): Storm | null {
    if (gapMs > PAUSE_MS) {
      this.#pausedMs += gapMs - PAUSE_MS;
      this.#pauses++;
    }
    if (this.hasEndedAt(atMs) || this.#pausedMs > STALLED_MS || this.#endMs - this.#startMs >= STORM_MS)
      [this.#startMs, this.#pausedMs, this.#pauses, this.#count] = [atMs, 0, 0, 0];
    this.#endMs = atMs;
    this.#count++;
    const durationMs = atMs - this.#startMs;
    return durationMs >= STORM_MS && this.#isUsualGapShort ? { durationMs, count: this.#count, error } : null;
  }

  get #isUsualGapShort(): boolean {
    return this.#pauses < (this.#count - 1) * SHARE_OF_PAUSES;
  }
}

export class RetryStorms {
  /** The first one. */
  found: Storm | null = null;
  /** The error replies on each connection, after its first. */
  readonly #streaks = new WeakMap<object, RetryStreak>();
  /** The first error reply on each connection. A client may open a new one for each retry. */
  readonly #firstErrors = new RetryStreak();
  #isBusy: boolean;
  #healthy = { startMs: 0, endMs: Number.NEGATIVE_INFINITY };

  constructor(everyMs: number) {
    this.#isBusy = everyMs < HEALTHY_PAUSE_MS;
  }

  /** Notes a command or an attempt to connect before the outage. */
  onHealthyTraffic(atMs: number): void {
    const startMs = atMs - this.#healthy.endMs < HEALTHY_PAUSE_MS ? this.#healthy.startMs : atMs;
    this.#healthy = { startMs, endMs: atMs };
    this.#isBusy ||= atMs - startMs >= STORM_MS;
  }

  onErrorReply(atMs: number, error: string, connection: object): void {
    const streak = this.#streaks.get(connection);
    if (streak === undefined) this.#streaks.set(connection, new RetryStreak());
    const storm = (streak ?? this.#firstErrors).add(atMs, error);
    if (storm !== null) this.onStorm(storm, false);
  }

  onStorm(storm: Storm, isBeforeOutage: boolean): void {
    this.#isBusy ||= isBeforeOutage;
    if (!this.#isBusy) this.found ??= storm;
  }
}
