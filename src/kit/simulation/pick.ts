/** Helpers for seeded random choices. */
import type { Random } from '../../server/time/random.js';

/** Picks a random item from a non-empty array. */
export function pick<T>(items: readonly T[], random: Random): T {
  return items[random.below(items.length)] as T;
}

/** True with a probability of 1 / `times`. */
export function oneChanceIn(times: number, random: Random): boolean {
  return random.below(times) === 0;
}
