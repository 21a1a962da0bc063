/** Spaces out a repeated call, which holds up the cluster's process while it runs. */

const FIRST_GUESS_MS = 20;

/**
 * @param share the largest share of the time that the calls may take.
 * @returns a function that takes the duration of a call, and returns the rest before the next one.
 */
export function createPace(share: number): (durationMs: number) => number {
  let costMs = FIRST_GUESS_MS;
  return (durationMs) => {
    // One slow call says little about the cost, because the process may have waited at a breakpoint.
    costMs = Math.min(durationMs, 2 * costMs + 1);
    return costMs * (1 / share - 1);
  };
}
