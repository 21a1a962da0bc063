/** Reports the start of each child process and worker thread, before it happens. */
import { isWorkerStartMessage, type WorkerStartMessage } from '../../runtime/internals/workers.js';
import type { Patches } from '../../runtime/patches.js';
import type { SpawnOptions } from './spawn-plan.js';

export interface StartListener {
  /** @returns the options with which the child starts. */
  beforeSpawn(options: SpawnOptions): SpawnOptions;
  /** It must call `send`, which gives the thread its script. */
  startWorker(start: WorkerStartMessage, send: (start: WorkerStartMessage) => void): unknown;
}

export function watchStarts(patches: Patches, listenerOf: () => StartListener | undefined): void {
  for (const target of ['child_process.ChildProcess.prototype.spawn', 'spawn_sync.spawn'] as const)
    patches.intercept(target, (real, self, [options]) => {
      const listener = Array.isArray(Object(options).envPairs) ? listenerOf() : undefined;
      return real.call(self, listener?.beforeSpawn(options as SpawnOptions) ?? options);
    });
  patches.intercept('worker_threads.MessagePort.prototype.postMessage', (real, self, args) => {
    const [message, ...rest] = args;
    const listener = isWorkerStartMessage(message) ? listenerOf() : undefined;
    if (listener === undefined) return real.apply(self, args);
    listener.startWorker(message as WorkerStartMessage, (start) => real.call(self, start, ...rest));
    return undefined;
  });
}
