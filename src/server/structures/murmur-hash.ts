/** The 64-bit and 32-bit forms of MurmurHash2, for HyperLogLogs, filters and sketches. */

const MULTIPLIER_HIGH = 0xc6a4a793;
const MULTIPLIER_LOW = 0x5bd1e995;
const UINT32 = 2 ** 32;

/** 64 bits as two signed halves, which is many times faster than a bigint. */
export class Hash64 {
  high: number;
  low: number;

  constructor(high: number, low: number) {
    this.high = high | 0;
    this.low = low | 0;
  }

  toBigInt(): bigint {
    return (BigInt(this.high >>> 0) << 32n) | BigInt(this.low >>> 0);
  }
}

/** MurmurHash64A. @param bytes one for each char. */
export function murmurHash64(bytes: string, seed: Hash64): Hash64 {
  const { length } = bytes;
  const hash = xor(times(new Hash64(0, length)), seed);
  for (let at = 0; at < length; at += 8) {
    const word = new Hash64(wordOf(bytes, at + 4), wordOf(bytes, at));
    times(xor(hash, at + 8 <= length ? times(mix(times(word))) : word));
  }
  return mix(times(mix(hash)));
}

/** Four bytes, the lowest first, and zeros past the end. */
function wordOf(bytes: string, start: number): number {
  let word = 0;
  for (let at = Math.min(start + 4, bytes.length) - 1; at >= start; at--)
    word = (word << 8) | bytes.charCodeAt(at);
  return word;
}

// These three change their first argument, and return it.

function xor(value: Hash64, other: Hash64): Hash64 {
  value.high ^= other.high;
  value.low ^= other.low;
  return value;
}

function times(value: Hash64): Hash64 {
  const { high, low } = value;
  value.low = Math.imul(low, MULTIPLIER_LOW);
  // The product of doubles is off by far less than 2^31, so rounding gives the exact carry.
  const carry = Math.round(((low >>> 0) * MULTIPLIER_LOW - (value.low >>> 0)) / UINT32);
  value.high = (carry + Math.imul(low, MULTIPLIER_HIGH) + Math.imul(high, MULTIPLIER_LOW)) | 0;
  return value;
}

/** value ^= value >> 47 */
function mix(value: Hash64): Hash64 {
  value.low ^= value.high >>> 15;
  return value;
}

const MULTIPLIER_32 = 0x5bd1e995;

/** MurmurHash2, unsigned 32 bits. */
export function murmurHash32(bytes: Uint8Array, seed: number): number {
  const { length } = bytes;
  const wordAt = (at: number): number =>
    (bytes[at] ?? 0) |
    ((bytes[at + 1] ?? 0) << 8) |
    ((bytes[at + 2] ?? 0) << 16) |
    ((bytes[at + 3] ?? 0) << 24);
  let hash = seed ^ length;
  let at = 0;
  for (; at + 4 <= length; at += 4) {
    const word = Math.imul(wordAt(at), MULTIPLIER_32);
    hash = Math.imul(hash, MULTIPLIER_32) ^ Math.imul(word ^ (word >>> 24), MULTIPLIER_32);
  }
  if (at < length) hash = Math.imul(hash ^ wordAt(at), MULTIPLIER_32);
  hash = Math.imul(hash ^ (hash >>> 13), MULTIPLIER_32);
  return (hash ^ (hash >>> 15)) >>> 0;
}
