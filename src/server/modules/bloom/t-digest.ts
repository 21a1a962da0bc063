/** A merging t-digest (Dunning and Ertl, https://arxiv.org/abs/1902.04023), with the RDB format of Redis. */
import { type ModuleType, ModuleValue, type ModuleWriter } from '../../keyspace/values/module-value.js';
import { assertValidRdbValue, defineModuleType } from './stored.js';

type Centroid = readonly [mean: number, weight: number];

export const tDigestType: ModuleType = defineModuleType('TDIS-TYPE', 0, (fields) => {
  const digest = new TDigest(fields.double());
  [digest.min, digest.max] = [fields.double(), fields.double()];
  fields.number();
  const [count, unmerged, compressions] = [fields.count(), fields.number(), fields.number()];
  fields.double();
  const unmergedWeight = fields.double();
  const means = Array.from({ length: count }, () => fields.double());
  digest.merged = means.map((mean) => [mean, fields.double()]);
  digest.compressions = compressions;
  // Redis leaves a single observation unmerged, and stores it only as the minimum and maximum.
  if (count === 0 && unmerged === 1) digest.unmerged = [[digest.min, unmergedWeight]];
  assertValidRdbValue(
    unmerged === digest.unmerged.length && Number.isSafeInteger(digest.compression) && digest.compression > 0,
  );
  assertValidRdbValue(
    [...digest.merged, ...digest.unmerged].every(
      ([mean, weight]) => Number.isFinite(mean) && Number.isSafeInteger(weight) && weight > 0,
    ),
  );
  return digest;
});

export function weightOf(centroids: readonly Centroid[]): number {
  return centroids.reduce((sum, [, weight]) => sum + weight, 0);
}

/**
 * Interpolates between `from` and `to`, at the point whose distances to them are in the ratio fromLeft :
 * toRight.
 */
function between(from: number, to: number, fromLeft: number, toRight: number): number {
  const span = fromLeft + toRight;
  const sum = from * toRight + to * fromLeft;
  const mean = Number.isFinite(sum) ? sum / span : from * (toRight / span) + to * (fromLeft / span);
  return Math.max(from, Math.min(to, mean));
}

export class TDigest extends ModuleValue {
  readonly moduleType = tDigestType;
  readonly compression: number;
  readonly capacity: number;
  min = Number.MAX_VALUE;
  max = -Number.MAX_VALUE;
  /** The centroids, sorted by mean. */
  merged: Centroid[] = [];
  unmerged: Centroid[] = [];
  compressions = 0;

  constructor(compression: number) {
    super();
    this.compression = compression;
    this.capacity = 6 * compression + 10;
  }

  get bytes(): number {
    return 80 + 16 * this.capacity;
  }

  get observations(): number {
    return weightOf(this.merged) + weightOf(this.unmerged);
  }

  add(value: number, weight = 1): void {
    if (this.merged.length + this.unmerged.length >= this.capacity - 1) this.compress();
    this.unmerged.push([value, weight]);
    this.min = Math.min(this.min, value);
    this.max = Math.max(this.max, value);
  }

  /**
   * Merges new observations into centroids. As in Redis, a single observation stays unmerged, so estimates do
   * not see it.
   */
  compress(): this {
    if (this.unmerged.length === 0) return this;
    const total = this.observations;
    if (total <= 1) return this;
    const all = [...this.merged, ...this.unmerged].sort((one, other) => one[0] - other[0]);
    const scale = this.compression / (2 * Math.PI * total * Math.log(total));
    [this.merged, this.unmerged] = [[], []];
    let [[mean, weight], before] = [all[0]!, 0];
    for (const next of all.slice(1)) {
      const joined = weight + next[1];
      const [from, to] = [before / total, (before + joined) / total];
      if (joined * scale <= Math.min(from * (1 - from), to * (1 - to))) {
        const moved = mean + ((next[0] - mean) * next[1]) / joined;
        [mean, weight] = [Number.isFinite(moved) ? moved : between(mean, next[0], next[1], weight), joined];
        continue;
      }
      this.merged.push([mean, weight]);
      before += weight;
      [mean, weight] = next;
    }
    this.merged.push([mean, weight]);
    this.compressions++;
    return this;
  }

  quantile(share: number): number {
    const total = this.compress().observations;
    const index = share * total;
    if (this.merged.length === 0) return Number.NaN;
    if (index < 1) return this.min;
    if (index > total - 1) return this.max;
    let passed = this.merged[0]![1] / 2;
    for (let at = 1; at < this.merged.length; at++) {
      const [[left, leftWeight], [right, rightWeight]] = [this.merged[at - 1]!, this.merged[at]!];
      const span = (leftWeight + rightWeight) / 2;
      if (passed + span > index) {
        // A centroid of weight 1 is an exact value, so there is no interpolation within its weight.
        const fromLeft = index - passed - (leftWeight === 1 ? 0.5 : 0);
        const toRight = passed + span - index - (rightWeight === 1 ? 0.5 : 0);
        if (fromLeft < 0) return left;
        return toRight <= 0 ? right : between(left, right, fromLeft, toRight);
      }
      passed += span;
    }
    return this.max;
  }

  /** The estimated weight below the value, plus half the weight at it. */
  weightBelow(value: number): number {
    const total = this.compress().observations;
    if (this.merged.length === 0) return Number.NaN;
    if (value < this.min) return 0;
    if (value > this.max) return total;
    const below = this.merged.filter(([mean]) => mean < value);
    const equal = weightOf(this.merged.filter(([mean]) => mean === value));
    const [left, right] = [below.at(-1), this.merged[below.length]];
    if (equal > 0 || left === undefined || right === undefined) return weightOf(below) + equal / 2;
    const [leftHalf, rightHalf] = [left[1] === 1 ? 0 : left[1] / 2, right[1] === 1 ? 0 : right[1] / 2];
    return weightOf(below) - leftHalf + ((leftHalf + rightHalf) * (value - left[0])) / (right[0] - left[0]);
  }

  trimmedMean(low: number, high: number): number {
    const total = this.compress().observations;
    if (this.merged.length === 0) return Number.NaN;
    const [from, to] = [Math.floor(total * low), Math.ceil(total * high)];
    let [passed, sum] = [0, 0];
    for (const [mean, weight] of this.merged) {
      sum += mean * Math.max(0, Math.min(to, passed + weight) - Math.max(from, passed));
      passed += weight;
    }
    return sum / (to - from);
  }

  copy(): TDigest {
    const { min, max, compressions } = this;
    return Object.assign(new TDigest(this.compression), {
      min,
      max,
      compressions,
      merged: [...this.merged],
      unmerged: [...this.unmerged],
    });
  }

  write(fields: ModuleWriter): void {
    const { merged, unmerged, compressions } = this.copy().compress();
    for (const number of [this.compression, this.min, this.max]) fields.double(number);
    for (const number of [this.capacity, merged.length, unmerged.length, compressions]) fields.number(number);
    for (const number of [
      weightOf(merged),
      weightOf(unmerged),
      ...merged.map(([mean]) => mean),
      ...merged.map(([, weight]) => weight),
    ])
      fields.double(number);
  }
}
