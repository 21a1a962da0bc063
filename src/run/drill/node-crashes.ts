/** Knows which Node.js processes have ended with an uncaught error, and who has started them. */

import type { HelloMessage, RunJournalEntry } from '../member/protocol.js';

export interface NodeCrash {
  readonly name: string;
  /** Whether a client of the nodes has started it, directly or not. A supervisor such as concurrently is none. */
  readonly isOwnChild: boolean;
}

export class NodeCrashes {
  /** For each process, the pid of the Node.js process that has started it. It is NaN for the command. */
  readonly #starters = new Map<number, number>();
  readonly #clients = new Set<number>();
  readonly #uncaught = new Map<number, string>();

  /** @param running the pids of the processes that are still running, and so have handled their errors. */
  ended(running: readonly number[]): NodeCrash[] {
    return [...this.#uncaught].flatMap(([pid, name]) => {
      if (running.includes(pid)) return [];
      const line = new Set([pid]);
      for (const one of line) line.add(this.#starters.get(one) ?? pid);
      return { name, isOwnChild: [...line].slice(1).some((one) => this.#clients.has(one)) };
    });
  }

  /** A token begins with the pid of the process that has made it. */
  onProcess({ pid, token }: Pick<HelloMessage, 'pid' | 'token'>): void {
    this.#starters.set(pid, Number.parseInt(token, 10));
  }

  onEntry(entry: RunJournalEntry): void {
    if (entry.kind === 'client-process') this.#clients.add(entry.pid);
    if (entry.kind !== 'uncaught') return;
    // A process that fails at once has not connected to the launcher.
    this.onProcess(entry);
    this.#uncaught.set(entry.pid, entry.name);
  }
}
