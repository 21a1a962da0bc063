/**
 * The sparse form of a HyperLogLog: runs of registers with the same value. `00llllll` are up to 64 zeros, `01llllll
 * llllllll` up to 16384, `1vvvvvll` up to four registers with a value up to 32 (hyperloglog.c).
 */

export interface RegisterRun {
  readonly value: number;
  readonly length: number;
  /** The size of the run's opcode. */
  readonly bytes: number;
}

const MAX_SHORT_ZEROS = 64;
const MAX_VALUE_RUN = 4;
/** How many opcodes are scanned for adjacent runs to merge. */
const MERGE_SCAN = 5;

/** The bytes of a sparse HyperLogLog, and the byte after them. */
export interface SparseBytes {
  readonly bytes: Uint8Array;
  /**
   * Redis does not check where the value ends, so an opcode can extend into the string's terminator. That byte is 0 unless
   * such an opcode was written.
   */
  readonly behind: number;
}

function runAt(sparse: SparseBytes, at: number): RegisterRun {
  const code = sparse.bytes[at] as number;
  return { value: valueOfCode(code), length: lengthAt(sparse, at), bytes: sizeOfCode(code) };
}

function valueOfCode(code: number): number {
  return code < 0x80 ? 0 : ((code >> 2) & 31) + 1;
}

function sizeOfCode(code: number): number {
  return code >> 6 === 1 ? 2 : 1;
}

function lengthAt({ bytes, behind }: SparseBytes, at: number): number {
  const code = bytes[at] as number;
  if (code >= 0x80) return (code & 3) + 1;
  return code < 0x40 ? code + 1 : (((code & 63) << 8) | (bytes[at + 1] ?? behind)) + 1;
}

export function decodeRuns(sparse: SparseBytes, start: number): RegisterRun[] {
  const runs: RegisterRun[] = [];
  for (let at = start; at < sparse.bytes.length; ) {
    const run = runAt(sparse, at);
    runs.push(run);
    at += run.bytes;
  }
  return runs;
}

/**
 * Raises one register, following Redis's hllSparseSet as far as possible so that the bytes are the same.
 * @returns the changed bytes, or the reason why nothing was changed.
 */
export function setSparseRegister(
  sparse: SparseBytes,
  start: number,
  index: number,
  value: number,
  maxBytes: number,
): SparseBytes | 'unchanged' | 'too-long' | 'corrupted' {
  const { bytes } = sparse;
  let at = start;
  let previousAt = start;
  let first = 0;
  while (at < bytes.length) {
    const length = lengthAt(sparse, at);
    if (index < first + length) break;
    previousAt = at;
    at += sizeOfCode(bytes[at] as number);
    first += length;
  }
  if (at >= bytes.length) return 'corrupted';
  const run = runAt(sparse, at);
  if (run.value >= value) return 'unchanged';
  const codes = [
    ...codeOf(run.value, index - first),
    ...codeOf(value, 1),
    ...codeOf(run.value, first + run.length - 1 - index),
  ];
  if (codes.length > run.bytes && bytes.length + codes.length - run.bytes > maxBytes) return 'too-long';
  return mergeNeighbours(withCodes(sparse, at, run, codes), previousAt);
}

/** Replaces the run's opcode with `codes`. The bytes change in place if their length stays the same. */
function withCodes(
  { bytes, behind }: SparseBytes,
  at: number,
  run: RegisterRun,
  codes: readonly number[],
): SparseBytes {
  const growth = codes.length - run.bytes;
  let changed = bytes;
  if (growth !== 0) {
    changed = new Uint8Array(bytes.length + growth);
    changed.set(bytes.subarray(0, at));
    if (at + run.bytes < bytes.length) changed.set(bytes.subarray(at + run.bytes), at + codes.length);
  }
  for (const [index, code] of codes.entries()) changed[at + index] = code;
  // The last byte can fall past the end, into the string's terminator.
  if (at + codes.length > changed.length) return { bytes: changed, behind: codes.at(-1) as number };
  const isOnlyRewritten = growth === 0 && run.bytes === 1;
  return { bytes: changed, behind: isOnlyRewritten ? behind : 0 };
}

function codeOf(value: number, length: number): number[] {
  if (length === 0) return [];
  if (value > 0) return [valueCode(value, length)];
  if (length <= MAX_SHORT_ZEROS) return [length - 1];
  return [((length - 1) >> 8) | 0x40, (length - 1) & 255];
}

function valueCode(value: number, length: number): number {
  return ((value - 1) << 2) | (length - 1) | 0x80;
}

function mergeNeighbours(sparse: SparseBytes, from: number): SparseBytes {
  const { bytes } = sparse;
  let end = bytes.length;
  let at = from;
  for (let scan = MERGE_SCAN; at < end && scan > 0; scan--) {
    const run = runAt(sparse, at);
    const next = run.value > 0 && at + 1 < end ? runAt(sparse, at + 1) : null;
    const length = run.length + (next?.length ?? 0);
    if (next !== null && next.value === run.value && length <= MAX_VALUE_RUN) {
      bytes[at + 1] = valueCode(run.value, length);
      bytes.copyWithin(at, at + 1, end);
      end--;
    } else {
      at += run.bytes;
    }
  }
  return end === bytes.length ? sparse : { bytes: bytes.slice(0, end), behind: 0 };
}
