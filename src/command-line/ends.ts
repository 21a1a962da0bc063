/** When a program that only waits has to end: at a signal, or when nobody is left who started it. */
import { isRunning, starterPids } from './starters.js';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const LOOK_EVERY_MS = 500;

export interface Ending {
  /** The signal, or `parent` when that is gone. */
  readonly reason: NodeJS.Signals | 'parent';
}

export class Endings {
  readonly #starters: readonly number[];
  readonly #parent = process.ppid;
  readonly #listeners = new Set<(ending: Ending) => void>();
  readonly #timer: NodeJS.Timeout;

  /** @param exitsWithStarter false: only a signal stops the program. */
  constructor(exitsWithStarter: boolean) {
    // Whoever was started by the first process of all has nobody to lose.
    this.#starters = exitsWithStarter ? starterPids().filter((pid) => pid > 1) : [];
    // It also keeps the process alive: the sockets of the nodes do not.
    this.#timer = setInterval(() => this.#look(), LOOK_EVERY_MS);
  }

  /** Until the first call, a signal kills the process as usual, so none is lost during the start. */
  onEnding(listener: (ending: Ending) => void): void {
    if (this.#listeners.size === 0) for (const signal of SIGNALS) process.on(signal, this.#onSignal);
    this.#listeners.add(listener);
  }

  /** From now on signals do what they do by themselves: a second Ctrl-C ends what takes too long. */
  forget(): void {
    clearInterval(this.#timer);
    for (const signal of SIGNALS) process.off(signal, this.#onSignal);
  }

  readonly #onSignal = (signal: NodeJS.Signals): void => this.#tell({ reason: signal });

  #look(): void {
    if (this.#starters.length === 0) return;
    if (process.ppid !== this.#parent || !this.#starters.every(isRunning)) this.#tell({ reason: 'parent' });
  }

  #tell(ending: Ending): void {
    for (const listener of this.#listeners) listener(ending);
  }
}
