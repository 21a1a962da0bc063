/** The command's side of a process that runs outages. */

import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { SEED_VARIABLE } from '../../base/seed-variable.js';
import { rootSeed } from '../../kit/components/repeat/default-seed.js';
import { OUTAGE_PROCESS_FLAG, type OutageEnd, type OutageMessage, type OutageOrder } from './messages.js';

/** Real time after which a process that has been told to stop is killed. Its watchdog then ends the application. */
const STOP_LIMIT_MS = 15_000;

/** It runs one outage at a time. Later outages find the code of the nodes loaded and compiled. */
export class OutageWorker {
  isStopped = false;
  readonly #child: ChildProcess = fork(process.argv[1] as string, ['drill', OUTAGE_PROCESS_FLAG], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    env: { [SEED_VARIABLE]: String(rootSeed()), ...process.env },
  });
  readonly #closed = once(this.#child, 'close');

  run(
    order: OutageOrder,
    onMessage: (message: Exclude<OutageMessage, OutageEnd>) => void,
  ): Promise<OutageEnd> {
    const ended = new Promise<OutageEnd>((resolve) => {
      this.#child.removeAllListeners('message').on('message', (message: OutageMessage) => {
        if (message.kind === 'row' || message.kind === 'refusal') resolve(message);
        else onMessage(message);
      });
    });
    const failed = this.#closed.then(([code, signal]): OutageEnd => {
      const text = `drill: the process of the outage ${order.name} has ended with ${signal ?? code} before it had a verdict.`;
      return { kind: 'refusal', text, scope: this.isStopped ? 'start' : 'series' };
    });
    this.#child.send(order, () => undefined);
    return Promise.race([ended, failed]);
  }

  /** Resolves when the process has stopped its application, and has exited. */
  async stop(): Promise<void> {
    this.isStopped = true;
    if (this.#child.connected) this.#child.send('stop', () => undefined);
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), STOP_LIMIT_MS);
    // A process that could not start has already failed its run().
    await this.#closed.catch(() => undefined);
    clearTimeout(timer);
  }
}
