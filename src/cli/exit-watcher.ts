/** Detects when a waiting program should exit: on a signal, or when the process that started it is gone. */
import { isRunning, parentPids } from './process-tree.js';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const POLL_MS = 500;

export interface ExitRequest {
  /** The signal, or `parent` when that is gone. */
  readonly reason: NodeJS.Signals | 'parent';
}

export class ExitWatcher {
  readonly #starters: readonly number[];
  readonly #parent = process.ppid;
  readonly #listeners = new Set<(ending: ExitRequest) => void>();
  readonly #timer: NodeJS.Timeout;

  /** @param exitsWithStarter false: only a signal stops the program. */
  constructor(exitsWithStarter: boolean) {
    // Process 1 never exits.
    this.#starters = exitsWithStarter ? parentPids().filter((pid) => pid > 1) : [];
    // It also keeps the process alive: the sockets of the nodes do not.
    this.#timer = setInterval(() => this.#poll(), POLL_MS);
  }

  /** Until the first call, a signal kills the process as usual, so none is lost during the start. */
  onEnding(listener: (ending: ExitRequest) => void): void {
    if (this.#listeners.size === 0) for (const signal of SIGNALS) process.on(signal, this.#onSignal);
    this.#listeners.add(listener);
  }

  /** Restores the default handling of signals, so that a second Ctrl-C interrupts a slow shutdown. */
  forget(): void {
    clearInterval(this.#timer);
    for (const signal of SIGNALS) process.off(signal, this.#onSignal);
  }

  readonly #onSignal = (signal: NodeJS.Signals): void => this.#notify({ reason: signal });

  #poll(): void {
    if (this.#starters.length === 0) return;
    if (process.ppid !== this.#parent || !this.#starters.every(isRunning)) this.#notify({ reason: 'parent' });
  }

  #notify(ending: ExitRequest): void {
    for (const listener of this.#listeners) listener(ending);
  }
}
