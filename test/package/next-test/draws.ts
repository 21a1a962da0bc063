import { Random } from '../../../src/server/time/random.js';

/** The random choices of one generated file. */
export function randomChoicesOf(seed: number) {
  const random = new Random(seed);
  return {
    oneOf: <const T>(values: readonly T[]): T => values[random.below(values.length)] as T,
    chance: (share: number): boolean => random.fraction() < share,
    /** A list of `min` to `max` items. */
    several: <T>(min: number, max: number, draw: () => T): T[] =>
      Array.from({ length: min + random.below(max - min + 1) }, draw),
  };
}

export type RandomChoices = ReturnType<typeof randomChoicesOf>;
