/** Allocation sizes as jemalloc rounds them, for estimating the memory of keys and buffers. */

const EXACT_BITS = 31;

/** Rounds up to jemalloc's size classes: 8, multiples of 16 up to 128, then four steps per power of two. */
export function allocationSize(bytes: number): number {
  if (bytes <= 8) return 8;
  if (bytes <= 128) return (bytes + 15) & ~15;
  if (bytes >= 2 ** (EXACT_BITS - 1)) {
    const step = 2 ** (Math.ceil(Math.log2(bytes)) - 3);
    return Math.ceil(bytes / step) * step;
  }
  const stepBits = 32 - Math.clz32(bytes - 1) - 3;
  return ((bytes + (1 << stepBits) - 1) >> stepBits) << stepBits;
}

/** The allocation for a string with its header and terminator (sds.h). Longer strings have larger headers. */
export function sdsAllocationSize(length: number): number {
  if (length < 32) return allocationSize(length + 2);
  if (length < 256) return allocationSize(length + 4);
  if (length < 65_536) return allocationSize(length + 6);
  return allocationSize(length < 2 ** 32 ? length + 10 : length + 18);
}

/** The number of buckets in a hash table with `size` entries. */
export function dictBucketCount(size: number): number {
  return size <= 4 ? 4 : 2 ** Math.ceil(Math.log2(size));
}

/** The bytes of the bucket array of a hash table with `size` entries. */
export function dictTableBytes(size: number): number {
  return size === 0 ? 0 : 8 * dictBucketCount(size);
}
