/** Blocks the thread for real time, also where virtual time or `run` has replaced Atomics.wait(). */
import { unpatchedOf } from './thread.js';

const wait = unpatchedOf(Atomics.wait);

export function blockThread(durationMs: number): void {
  if (durationMs > 0) wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
}
