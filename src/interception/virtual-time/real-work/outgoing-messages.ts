/**
 * A real server runs a command while its sender goes on, but the nodes share the sender's thread. So that no
 * message to another process or thread overtakes a command, the nodes run the pending commands first. Writes
 * to sockets and blocking calls do the same in their own handlers.
 */
import type { ChildProcess } from 'node:child_process';
import type { Patches } from '../../../runtime/patches.js';
import { currentApplication } from '../context.js';

const SENDERS = [
  'worker_threads.MessagePort.prototype.postMessage',
  'child_process.ChildProcess.prototype.kill',
  'process.kill',
  'dgram.Socket.prototype.send',
  'Atomics.notify',
] as const;

export function patchOutgoingMessages(patches: Patches): void {
  for (const target of SENDERS)
    patches.intercept(target, (real, self, args) => {
      currentApplication()?.beforeOutgoingMessage();
      return real.apply(self, args);
    });
  // Each child with a channel gets a send() of its own.
  patches.intercept('child_process.ChildProcess.prototype.spawn', (real, self, args) => {
    const result = real.apply(self, args);
    const child = self as ChildProcess;
    const { send } = child;
    if (send !== undefined && currentApplication() !== undefined)
      child.send = function (this: ChildProcess, ...message: unknown[]): boolean {
        currentApplication()?.beforeOutgoingMessage();
        return Reflect.apply(send, this, message);
      };
    return result;
  });
}
