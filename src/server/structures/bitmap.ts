/** Counts, finds and combines bits; bit 0 is the highest one of byte 0 (bitops.c). */

/** Counts the set bits of 32, by adding neighbouring counts in parallel. */
function bitsOf(word: number): number {
  const pairs = (word - ((word >>> 1) & 0x55555555)) | 0;
  const fours = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((fours + (fours >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

/** Counts the set bits from `first` to `last`, inclusive. */
export function countBits(bytes: Uint8Array, first: number, last: number): number {
  if (first > last) return 0;
  const firstByte = Math.floor(first / 8);
  const lastByte = Math.floor(last / 8);
  let count = 0;
  let index = firstByte;
  const words = wordsOf(bytes);
  for (; index + 3 <= lastByte; index += 4) count += bitsOf(words.getInt32(index, true));
  for (; index <= lastByte; index++) count += bitsOf(bytes[index] as number);
  count -= bitsOf((bytes[firstByte] as number) & before(first));
  return count - bitsOf((bytes[lastByte] as number) & behind(last));
}

/** The position of the first bit equal to `value` from `first` to `last`, inclusive; -1 if there is none. */
export function findBit(bytes: Uint8Array, value: 0 | 1, first: number, last: number): number {
  const without = value === 1 ? 0 : 255;
  const firstByte = Math.floor(first / 8);
  const lastByte = Math.floor(last / 8);
  const words = wordsOf(bytes);
  const wordWithout = value === 1 ? 0 : -1;
  for (let index = firstByte; index <= lastByte; index++) {
    while (index + 4 <= lastByte && words.getInt32(index, true) === wordWithout) index += 4;
    let byte = (bytes[index] as number) ^ without;
    if (byte === 0) continue;
    if (index === firstByte) byte &= ~before(first);
    if (index === lastByte) byte &= ~behind(last);
    if (byte !== 0) return index * 8 + Math.clz32(byte) - 24;
  }
  return -1;
}

function wordsOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** A mask of the bits that precede `bit` in its byte. */
function before(bit: number): number {
  return 255 & ~(255 >> (bit % 8));
}

function behind(bit: number): number {
  return 255 >> ((bit % 8) + 1);
}

/** A bitwise operation on two numbers. */
export type BitOperation = (first: number, second: number) => number;

/** Combines each bit of `target` with that of `source`, which counts as padded with zero bytes. */
export function combineBits(target: Uint8Array, source: Uint8Array, operation: BitOperation): void {
  // As a table of masks, any operation runs in the same loop, without a call for each word.
  const always = operation(0, 0);
  const ofFirst = operation(-1, 0) ^ always;
  const ofSecond = operation(0, -1) ^ always;
  const ofBoth = operation(-1, -1) ^ operation(-1, 0) ^ ofSecond;
  const [targetWords, sourceWords] = [wordsOf(target), wordsOf(source)];
  const { length } = target;
  const sourceLength = source.length;
  for (let index = 0; index < length; index += 4) {
    if (index + 4 > length || (index < sourceLength && index + 4 > sourceLength)) {
      // One of the strings ends within this word.
      for (let at = index; at < Math.min(length, index + 4); at++)
        target[at] = operation(target[at] as number, source[at] ?? 0);
      continue;
    }
    const first = targetWords.getInt32(index, true);
    const second = index < sourceLength ? sourceWords.getInt32(index, true) : 0;
    targetWords.setInt32(index, always ^ (first & ofFirst) ^ (second & (ofSecond ^ (first & ofBoth))), true);
  }
}

/** Reads up to 64 bits as an unsigned number. @param byteAt must return 0 past the end. */
export function readBits(byteAt: (index: number) => number, offset: number, bits: number): bigint {
  const firstByte = Math.floor(offset / 8);
  const lastByte = Math.floor((offset + bits - 1) / 8);
  let value = 0n;
  for (let index = firstByte; index <= lastByte; index++) value = (value << 8n) | BigInt(byteAt(index));
  return BigInt.asUintN(bits, value >> BigInt(lastByte * 8 + 7 - (offset + bits - 1)));
}

/** Writes the lowest `bits` bits of `value` at the bit offset. */
export function writeBits(
  byteAt: (index: number) => number,
  setByte: (index: number, byte: number) => void,
  offset: number,
  bits: number,
  value: bigint,
): void {
  const firstByte = Math.floor(offset / 8);
  const lastByte = Math.floor((offset + bits - 1) / 8);
  const shift = BigInt(lastByte * 8 + 7 - (offset + bits - 1));
  let rest = BigInt.asUintN(bits, value) << shift;
  let mask = (2n ** BigInt(bits) - 1n) << shift;
  for (let index = lastByte; index >= firstByte; index--) {
    const byteMask = Number(mask & 255n);
    setByte(index, (byteAt(index) & ~byteMask) | Number(rest & 255n));
    rest >>= 8n;
    mask >>= 8n;
  }
}
