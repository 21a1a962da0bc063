/** Polls with the caller's timers, which are virtual when the caller runs beside built-in nodes. */

/** Long enough for Sentinels to repeat a split vote, and for TCP to retransmit after a long partition. */
const PATIENCE_MS = 90_000;

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Counts polls instead of reading the clock, so that a stalled machine does not use up the time. @returns whether it came to hold. */
export async function holdsWithin(
  limitMs: number,
  holds: () => Promise<boolean> | boolean,
  pollMs: number,
): Promise<boolean> {
  for (let waitedMs = 0; !(await holds()); waitedMs += pollMs) {
    if (waitedMs >= limitMs) return false;
    await sleep(pollMs);
  }
  return true;
}

export async function until(what: string, holds: () => Promise<boolean>, pollMs = 250): Promise<void> {
  if (!(await holdsWithin(PATIENCE_MS, holds, pollMs))) throw new Error(`waited in vain for ${what}`);
}
