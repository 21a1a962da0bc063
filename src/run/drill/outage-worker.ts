/** The command's side of a process that runs outages. */

import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { SEED_VARIABLE } from '../../base/seed-variable.js';
import { rootSeed } from '../../kit/testkit/repeat/default-seed.js';
import { OUTAGE_PROCESS_FLAG, type OutageEnd, type OutageMessage, type OutageOrder } from './messages.js';

/** It runs one outage at a time. Later outages find the code of the nodes loaded and compiled. */
export class OutageWorker {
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
      return { kind: 'refusal', text, scope: 'start' };
    });
    this.#child.send(order, () => undefined);
    return Promise.race([ended, failed]);
  }

  /** Resolves when the process has stopped its application, and has exited. */
  async stop(): Promise<void> {
    if (this.#child.connected) this.#child.send('stop', () => undefined);
    await this.#closed;
  }
}
