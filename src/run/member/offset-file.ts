/**
 * Shares the total skipped time between processes. It is in a file because one process can wake another
 * before a message from the launcher arrives. The launcher locks the file during a jump, and a process that
 * wakes meanwhile waits.
 */
import { openSync } from 'node:fs';
import { join } from 'node:path';
import { realReadSync, realWriteSync } from '../../runtime/real-files.js';
import { machineClockMs } from './protocol.js';

// The original Atomics.wait() is saved here, because it is patched later.
const { wait } = Atomics;

/** How long a reader waits for the lock. A launcher that is killed during a jump never unlocks the file. */
const LOCK_TIMEOUT_MS = 5000;
const RETRY_MS = 0.05;

export class SkippedTimeFile {
  readonly #file: number;
  /**
   * Two copies of the clock offset. They differ while the file is locked, and in a read that overlaps a
   * write.
   */
  readonly #cells = new Float64Array(2);
  #pause: Int32Array | undefined;

  constructor(folder: string, side: 'launcher' | 'member') {
    this.#file = openSync(join(folder, 'offset'), side === 'launcher' ? 'w' : 'r', 0o600);
    if (side === 'launcher') this.publish(0);
  }

  read(): number {
    const cells = this.#cells;
    for (let endMs: number | undefined; ; ) {
      realReadSync(this.#file, cells, 0, cells.byteLength, 0);
      if (cells[0] === cells[1]) return cells[0] as number;
      endMs ??= machineClockMs() + LOCK_TIMEOUT_MS;
      if (machineClockMs() > endMs) return cells[0] as number;
      this.#pause ??= new Int32Array(new SharedArrayBuffer(4));
      wait(this.#pause, 0, 0, RETRY_MS);
    }
  }

  /** Makes readers of the offset wait until the next publish(). */
  lock(): void {
    this.#cells[1] = -1;
    realWriteSync(this.#file, this.#cells, 0, this.#cells.byteLength, 0);
  }

  publish(offsetMs: number): void {
    realWriteSync(this.#file, this.#cells.fill(offsetMs), 0, this.#cells.byteLength, 0);
  }
}
