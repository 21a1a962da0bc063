/** What a replica does with the writes of its master while it cannot write to its disk (processCommand of server.c). */
import type { NodeContext } from '../../commands/context.js';
import { panic } from '../../commands/panic.js';

const LOG_EVERY_MS = 10_000;

export class ReplicaDiskErrors {
  readonly #context: NodeContext;
  #loggedAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: NodeContext) {
    this.#context = context;
  }

  /** Applies replica-ignore-disk-write-errors. @returns false if the node has panicked. */
  accept(isPing: boolean): boolean {
    const context = this.#context;
    if (!context.config.values['replica-ignore-disk-write-errors'] && !isPing) {
      panic(context, 'Replica was unable to write command to disk.');
      return false;
    }
    const nowMs = context.clock.nowMs();
    if (nowMs > this.#loggedAtMs + LOG_EVERY_MS) {
      this.#loggedAtMs = nowMs;
      context.log('warning', 'Replica is applying a command even though it is unable to write to disk.');
    }
    return true;
  }
}
