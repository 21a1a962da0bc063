/** When a fault triggers (`times`, `after`, `probability`), and how long it delays. */

import type { Delay, HitOptions } from '../../../api/types/faults.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import { toMilliseconds } from '../../../base/duration.js';
import { countWithNoun } from '../../../base/words.js';
import type { Random } from '../../../server/time/random.js';

/** Counts the matches of a fault, and decides on which of them it triggers. */
export class FaultTrigger {
  readonly #options: HitOptions;
  readonly #random: Random;
  #seen = 0;
  #hits = 0;

  constructor(options: HitOptions, random: Random) {
    this.#options = options;
    this.#random = random;
  }

  /** Whether the fault has triggered as often as its option `times` allows. */
  get isSpent(): boolean {
    const { times } = this.#options;
    return times !== undefined && this.#hits >= times;
  }

  /** Whether the fault may treat the next match differently from the last one. */
  get isVarying(): boolean {
    const { times, after = 0, probability = 1 } = this.#options;
    if (this.isSpent || probability === 0) return false;
    return times !== undefined || this.#seen < after || probability < 1;
  }

  /** Decides whether the fault triggers on this match. Call it exactly once for each match. */
  triggers(): boolean {
    const { after = 0, probability } = this.#options;
    if (this.isSpent || this.#seen++ < after) return false;
    if (probability !== undefined && this.#random.fraction() >= probability) return false;
    this.#hits++;
    return true;
  }
}

/** Joins the parts of a description, and adds how often the fault triggers. */
export function describeTrigger({ times, after, probability }: HitOptions, parts: readonly string[]): string {
  return [
    ...parts,
    probability === undefined ? '' : `with probability ${probability}`,
    times === undefined ? '' : countWithNoun(times, 'time'),
    after === undefined ? '' : `after the first ${after}`,
  ]
    .filter((part) => part !== '')
    .join(' ');
}

/**
 * Parses a fixed delay or a range, from which `drawMs()` picks a value.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function parseFaultDelay(
  call: string,
  by: Delay,
  random: Random,
): { words: string; minMs: number; drawMs(): number } {
  const { min, max } = typeof by === 'object' ? by : { min: by, max: by };
  const minMs = toMilliseconds(min, 'min');
  const maxMs = toMilliseconds(max, 'max');
  if (maxMs < minMs) throwInvalidArgument(call, `max must not be below min, got ${minMs} to ${maxMs} ms`);
  return minMs === maxMs
    ? { words: `${minMs} ms`, minMs, drawMs: () => minMs }
    : { words: `${minMs} to ${maxMs} ms`, minMs, drawMs: () => minMs + random.below(maxMs - minMs + 1) };
}
