/**
 * How much the kernel buffers for a connection. Linux starts small, and grows a buffer with the largest burst that has passed, not with
 * the total. The sizes follow measurements between network namespaces with the default tcp_wmem and tcp_rmem.
 */

/** What the buffers of the operating system take at most before a writer has to wait for the reader. */
export const BUFFER_BYTES = 4 * 1024 * 1024;

/** What the sender's kernel takes while nothing is acknowledged. */
export function sendBufferBytes(largestWrite: number): number {
  return Math.min(BUFFER_BYTES, 71_000 + Math.floor((largestWrite * 2) / 3));
}

/** What the receiver's kernel acknowledges while its process does not read. */
export function receiveWindowBytes(largestWrite: number): number {
  return Math.min(BUFFER_BYTES, 125_000 + 4 * Math.max(0, largestWrite - 125_000));
}
