/**
 * How much the kernel buffers for a connection. Linux starts small, and grows a buffer with the largest burst that has passed, not with
 * the total. The sizes follow measurements between network namespaces with the default tcp_wmem and tcp_rmem.
 */

/** The most bytes that the kernel buffers before a writer has to wait for the reader. */
export const BUFFER_BYTES = 4 * 1024 * 1024;

/** The bytes that the sender's kernel accepts while nothing is acknowledged. */
export function sendBufferBytes(largestWrite: number): number {
  return Math.min(BUFFER_BYTES, 71_000 + Math.floor((largestWrite * 2) / 3));
}

/** The bytes that the receiver's kernel acknowledges while its process does not read. */
export function receiveWindowBytes(largestWrite: number): number {
  return Math.min(BUFFER_BYTES, 125_000 + 4 * Math.max(0, largestWrite - 125_000));
}
