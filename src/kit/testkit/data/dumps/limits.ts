/**
 * The limits of one call of readSnapshot(). They leave room in Node.js's default heap for the snapshot, and
 * for its data on masters and replicas. A small value takes up to 35 times its size in the file on each node.
 */
import { invalid } from '../../../../base/arguments.js';

const MB = 1024 * 1024;
const LIMITS = {
  fileBytes: { most: 32 * MB, text: '32 MB' },
  keys: { most: 1_000_000, text: '1,000,000 keys' },
  decompressedBytes: { most: 256 * MB, text: '256 MB of decompressed values' },
};

/** Rejects a call of readSnapshot(). */
export function refuse(problem: string): never {
  return invalid('readSnapshot()', `${problem.replace(/\.$/, '')}.`);
}

/** Adds up what the files of one call contain, and refuses the file that exceeds a limit. */
export class Totals {
  readonly #sums = { fileBytes: 0, keys: 0, decompressedBytes: 0 };

  add(fileName: string, kind: keyof typeof LIMITS, amount: number): void {
    this.#sums[kind] += amount;
    if (this.#sums[kind] > LIMITS[kind].most)
      refuse(
        `${fileName} is too large: the limit is ${LIMITS[kind].text} for all files together. Make a dump of a sample of the keys`,
      );
  }
}
