/**
 * The size limit of a quicklist node. list-max-listpack-size is an element count or, if negative, a size class
 * (quicklist.c).
 */

const SIZES = [4096, 8192, 16_384, 32_768, 65_536] as const;
/** The limit on a node's bytes when list-max-listpack-size is an element count. */
const SAFETY_BYTES = 8192;

export interface NodeLimit {
  readonly bytes: number;
  readonly count: number;
}

export function nodeLimit(fill: number): NodeLimit {
  if (fill >= 0) return { bytes: Number.POSITIVE_INFINITY, count: Math.max(fill, 1) };
  return { bytes: bytesLimit(fill), count: Number.POSITIVE_INFINITY };
}

/** Whether a node exceeds `fill` (list-max-listpack-size). If that is an element count, more than 8192 bytes do too. */
export function exceedsNodeLimit(fill: number, bytes: number, count: number): boolean {
  if (fill < 0) return bytes > bytesLimit(fill);
  return bytes > SAFETY_BYTES || count > Math.max(fill, 1);
}

function bytesLimit(fill: number): number {
  return SIZES[Math.min(-fill, SIZES.length) - 1] as number;
}
