/** What one start of an application has learned, so that a later start only has to confirm it. */

import type { Conclusion } from './learning.js';

/** Fewer calls could miss a use that the first start has lacked, because one of its workers was dead. */
const LEAST_CALLS = 9;
/** A use must come this often, or its rate is too rough to show that it grows. */
const LEAST_GAPS = 4;

export interface Outline {
  readonly everyMs: number;
  /** How many calls at the steady interval can confirm it. */
  readonly calls: number;
  /** The names of the uses and of the steady messages. */
  readonly names: readonly string[];
  /** The names of the commands that are not steady. */
  readonly strays: readonly string[];
}

export function outlineOf(conclusion: Conclusion, everyMs: number): Outline {
  const all = [...conclusion.uses, ...conclusion.messages];
  const needed = all.map(({ traits: { gapMs, randomGapMs }, isSpread }) => {
    // Only all calls show how often a use comes by chance, or reaches each shard.
    const needsAll = isSpread || (randomGapMs > 0 && gapMs >= 2 * everyMs);
    return needsAll ? Number.POSITIVE_INFINITY : Math.round((LEAST_GAPS * gapMs) / everyMs);
  });
  return {
    everyMs,
    // Infinity would not survive JSON.
    calls: Math.min(Number.MAX_SAFE_INTEGER, Math.max(LEAST_CALLS, ...needed)),
    names: all.map(({ name }) => name).sort(),
    strays: [...conclusion.strays],
  };
}

/** Whether this start has the same uses, and has sent nothing that could turn out to be another. */
export function confirms(conclusion: Conclusion, earlier: Outline): boolean {
  const { names, strays } = outlineOf(conclusion, earlier.everyMs);
  const known = new Set(earlier.strays);
  return names.join('\n') === earlier.names.join('\n') && strays.every((name) => known.has(name));
}
