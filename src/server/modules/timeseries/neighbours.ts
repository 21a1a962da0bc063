/** Finds the nearest samples that are not NaN on both sides of a bucket, for twa. */
import { MAX_TIME, type TimeRange } from './arguments.js';
import { type Bucket, hasNumericValue, NO_SAMPLE } from './bucket.js';
import type { Sample } from './samples.js';
import type { Series } from './series.js';

/**
 * Searches in one direction. It remembers its last result, so that a long run of NaN is not walked once per
 * bucket.
 */
class Side {
  readonly #series: Series;
  readonly #isBefore: boolean;
  #searchedFrom: bigint | null = null;
  #found = NO_SAMPLE;

  constructor(series: Series, isBefore: boolean) {
    this.#series = series;
    this.#isBefore = isBefore;
  }

  /** The nearest sample that is not NaN, at `time` or beyond it in this direction; NO_SAMPLE if there is none. */
  nearest(time: bigint): Sample {
    const isBeyond = (a: bigint, b: bigint): boolean => (this.#isBefore ? a < b : a > b);
    const last = this.#searchedFrom;
    if (last === null || (hasNumericValue(this.#found) && isBeyond(time, this.#found.time)))
      this.#found = this.#search(time, this.#isBefore ? 0n : MAX_TIME) ?? NO_SAMPLE;
    else if (isBeyond(last, time)) this.#found = this.#search(time, last) ?? this.#found;
    this.#searchedFrom = time;
    return this.#found;
  }

  #search(near: bigint, far: bigint): Sample | undefined {
    const span = this.#isBefore ? { from: far, to: near } : { from: near, to: far };
    for (const sample of this.#series.within(span, this.#isBefore))
      if (hasNumericValue(sample)) return sample;
    return undefined;
  }
}

export class AdjacentSamples {
  readonly #before: Side;
  readonly #after: Side;

  constructor(series: Series) {
    this.#before = new Side(series, true);
    this.#after = new Side(series, false);
  }

  /** @param span the part of the bucket that is read. */
  addTo(bucket: Bucket, { from, to }: TimeRange): void {
    bucket.before = this.#before.nearest(from - 1n);
    bucket.after = this.#after.nearest(to + 1n);
  }
}
