/** Samples sorted by time. They are kept in blocks, so that changes and short reads stay cheap in a large series. */
import type { TimeRange } from './arguments.js';

export interface Sample {
  readonly time: bigint;
  readonly value: number;
}

const MAX_BLOCK_SAMPLES = 1024;

/** The first index for which `isReached` holds, or `length`. */
function firstIndex(length: number, isReached: (index: number) => boolean): number {
  let [low, high] = [0, length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isReached(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

export class Samples {
  /** The samples, in blocks that are never empty. */
  readonly #blocks: Sample[][];
  #size: number;

  constructor(blocks: Sample[][] = []) {
    this.#blocks = blocks;
    this.#size = blocks.reduce((sum, block) => sum + block.length, 0);
  }

  get size(): number {
    return this.#size;
  }

  get newest(): Sample | undefined {
    return this.#blocks.at(-1)?.at(-1);
  }

  copy(): Samples {
    return new Samples(this.#blocks.map((block) => block.slice()));
  }

  get(time: bigint): Sample | undefined {
    const [block, index] = this.#place(time);
    const sample = this.#blocks[block]?.[index];
    return sample?.time === time ? sample : undefined;
  }

  countBefore(time: bigint): number {
    const [block, index] = this.#place(time);
    let count = index;
    for (let before = 0; before < block; before++) count += this.#blocks[before]!.length;
    return count;
  }

  /** Adds the sample, or replaces the one of the same time. */
  set(sample: Sample): void {
    const last = this.#blocks.at(-1);
    if (last === undefined || last.at(-1)!.time < sample.time) {
      if (last !== undefined && last.length < MAX_BLOCK_SAMPLES) last.push(sample);
      else this.#blocks.push([sample]);
      this.#size++;
      return;
    }
    const [at, index] = this.#place(sample.time);
    const block = this.#blocks[at]!;
    const replaced = block[index]?.time === sample.time ? 1 : 0;
    block.splice(index, replaced, sample);
    this.#size += 1 - replaced;
    if (block.length > MAX_BLOCK_SAMPLES) this.#blocks.splice(at + 1, 0, block.splice(MAX_BLOCK_SAMPLES / 2));
  }

  delete({ from, to }: TimeRange): number {
    if (from > to) return 0;
    const [[first], [last]] = [this.#place(from), this.#place(to)];
    const touched = this.#blocks.slice(first, last + 1);
    const kept = touched.map((block) => block.filter(({ time }) => time < from || time > to));
    const count = touched.reduce((sum, block, index) => sum + block.length - kept[index]!.length, 0);
    this.#blocks.splice(first, touched.length, ...kept.filter((block) => block.length > 0));
    this.#size -= count;
    return count;
  }

  *within({ from, to }: TimeRange, isReversed = false): Generator<Sample, void> {
    const blocks = this.#blocks;
    const step = isReversed ? -1 : 1;
    let [at, index] = this.#place(isReversed ? to + 1n : from);
    if (isReversed) index--;
    while (at >= 0 && at <= blocks.length) {
      const block = blocks[at] ?? [];
      for (; index >= 0 && index < block.length; index += step) {
        const sample = block[index]!;
        if (isReversed ? sample.time < from : sample.time > to) return;
        yield sample;
      }
      at += step;
      index = isReversed ? (blocks[at]?.length ?? 0) - 1 : 0;
    }
  }

  /** The block and index of the first sample at or after the time; past the last block if there is none. */
  #place(time: bigint): [block: number, index: number] {
    const blocks = this.#blocks;
    const at = firstIndex(blocks.length, (one) => blocks[one]!.at(-1)!.time >= time);
    const block = blocks[at] ?? [];
    return [at, firstIndex(block.length, (one) => block[one]!.time >= time)];
  }
}
