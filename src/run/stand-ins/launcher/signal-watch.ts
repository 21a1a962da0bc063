/**
 * Detects through /proc that a process has received SIGSTOP or SIGKILL, which it cannot report itself.
 * Without /proc, the process always counts as running.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { constants } from 'node:os';

const STATUS = /^State:\s+(\w)[\s\S]*^ShdPnd:\s+\w*(\w{8})$/m;
const buffer = Buffer.allocUnsafe(4096);

export class SignalWatch {
  #file: number | null = null;

  constructor(pid: number) {
    try {
      this.#file = openSync(`/proc/${pid}/status`, 'r');
    } catch {
      // On a system without /proc, signals are not detected.
    }
  }

  /**
   * The state of the process. A pending signal counts as delivered, because its sender already assumes so.
   */
  get state(): 'running' | 'stopped' | 'killed' {
    try {
      const size = this.#file === null ? 0 : readSync(this.#file, buffer, 0, buffer.length, 0);
      const [, state, pending = '0'] = STATUS.exec(buffer.toString('latin1', 0, size)) ?? [];
      const isPending = (signal: number): boolean =>
        ((Number.parseInt(pending, 16) >> (signal - 1)) & 1) === 1;
      if (state === 'Z' || state === 'X' || isPending(constants.signals.SIGKILL)) return 'killed';
      return state === 'T' || isPending(constants.signals.SIGSTOP) ? 'stopped' : 'running';
    } catch (error) {
      return Object(error).code === 'ESRCH' ? 'killed' : 'running';
    }
  }

  close(): void {
    if (this.#file !== null) closeSync(this.#file);
    this.#file = null;
  }
}
