/**
 * Notes when code inside virtual time waits for another thread or process, also one that was started in real
 * time.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { EventEmitter } from 'node:events';
import type { PatchTarget } from '../../../runtime/catalogue.js';
import { isLoaderThread, keepsProcessAlive, nativeHandleOf } from '../../../runtime/internals/handles.js';
import type { Patches } from '../../../runtime/patches.js';
import type { PatchHandler } from '../../../runtime/registry.js';
import { threadGlobals } from '../../../runtime/thread.js';
import type { HoldCause, WorkKind } from '../../waiting/cause.js';
import { CHILD_PROCESS_CAUSE } from '../../waiting/real-work.js';
import { currentApplication, siblingMessagePorts, virtualMessagePorts } from '../context.js';
import { WORKER_REPLY_CAUSE } from '../speed/causes.js';

const WORKER: HoldCause<WorkKind> = { kind: 'worker', what: 'a worker thread' };

export function patchThreads(patches: Patches): void {
  // Pools, and import() with module hooks such as those of tsx, call ref() for the duration of a task.
  const holdWhileReferenced = (target: PatchTarget, cause: HoldCause<WorkKind>): void =>
    patches.intercept(target, (real, self, args) => {
      if (!virtualMessagePorts.has(self as object)) holdUntilUnref(self as object, cause);
      return real.apply(self, args);
    });
  holdWhileReferenced('worker_threads.Worker.prototype.ref', WORKER);
  holdWhileReferenced('worker_threads.MessagePort.prototype.ref', WORKER);
  for (const method of ['ref', 'kill'] as const)
    holdWhileReferenced(`child_process.ChildProcess.prototype.${method}`, CHILD_PROCESS_CAUSE);
  countReplies(patches);
  patches.intercept('Atomics.waitAsync', holdDuringWait);
  subscribe('worker_threads', onWorkerStarted);
  subscribe('child_process', onChildStarted);
  patches.onUndo(() => {
    unsubscribe('worker_threads', onWorkerStarted);
    unsubscribe('child_process', onChildStarted);
  });

  // Within one thread a message arrives in the next turn of the event loop, like the callback of setImmediate().
  patches.intercept('worker_threads.MessagePort.prototype.postMessage', (real, self, args) => {
    const application = currentApplication();
    if (application !== undefined) {
      application.activity++;
      application.messages++;
    }
    return real.apply(self, args);
  });
}

/**
 * Keeps the clock from jumping during Atomics.waitAsync(), whose timeout is real. A wait without a timeout is
 * ignored, because that is how a thread idles, as in the runtime of Emscripten.
 */
const holdDuringWait: PatchHandler = (real, self, args) => {
  const result = real.apply(self, args) as { readonly async: boolean; readonly value: Promise<string> };
  const work = currentApplication()?.work;
  if (work === undefined || !result.async || !Number.isFinite(Number(args[3]))) return result;
  let isWaiting = true;
  void result.value.then(() => {
    isWaiting = false;
  });
  work.holdWhile(result, { kind: 'work', what: 'Atomics.waitAsync()' }, () => isWaiting, true);
  return result;
};

function holdUntilUnref(target: object, cause: HoldCause<WorkKind>): void {
  currentApplication()?.work.holdWhile(target, cause, () => keepsProcessAlive(nativeHandleOf(target)), true);
}

function onWorkerStarted(message: unknown): void {
  const { worker } = message as { readonly worker: EventEmitter };
  holdUntilUnref(worker, WORKER);
  currentApplication()?.sockets.remoteClients.onStarted(worker);
}

function onChildStarted(message: unknown): void {
  currentApplication()?.sockets.remoteClients.onStarted(
    (message as { readonly process: EventEmitter }).process,
  );
}

/** Each message to a worker is taken for a request, until the worker has answered, has ended or is unref()ed. */
function countReplies(patches: Patches): void {
  const awaited = new Map<unknown, { count: number }>();
  /** The worker that the running code has just sent a message to. */
  let latest: unknown;
  const forgetLatest = (): void => {
    latest = undefined;
  };
  patches.intercept('worker_threads.Worker.prototype.postMessage', (real, self, args) => {
    const result = real.apply(self, args);
    const [application, worker] = [currentApplication(), self as { readonly threadId: number }];
    if (application === undefined || isLoaderThread(worker)) return result;
    // When one port of a MessageChannel is sent to a worker thread, the port that stays here now leads to
    // that thread. Pools such as piscina ref() it for the duration of each task.
    for (const port of Array.isArray(args[1]) ? args[1] : [])
      virtualMessagePorts.delete(siblingMessagePorts.get(port) ?? port);
    const replies = awaited.get(worker) ?? { count: 0 };
    replies.count++;
    if (latest === undefined) void Promise.resolve().then(forgetLatest);
    latest = worker;
    awaited.set(worker, replies);
    application.work.holdWhile(
      replies,
      WORKER_REPLY_CAUSE,
      () => replies.count > 0 && worker.threadId > 0,
      true,
    );
    return result;
  });
  const reduce = (worker: unknown, by: number): void => {
    const replies = awaited.get(worker);
    if (replies !== undefined) replies.count = Math.max(0, replies.count - by);
  };
  patches.intercept('worker_threads.Worker.prototype.emit', (real, self, args) => {
    if (args[0] === 'message') reduce(self, 1);
    return real.apply(self, args);
  });
  // A synchronous call, such as esbuild's transformSync(), blocks until the worker has answered on a port of its own.
  const takeReply: PatchHandler = (real, self, args) => {
    const outcome = real.apply(self, args);
    if (outcome === 'timed-out') return outcome;
    reduce(latest, 1);
    forgetLatest();
    return outcome;
  };
  patches.intercept('Atomics.wait', takeReply);
  // Jest's transformers run outside the sandbox, which shares the class Worker with them, but not Atomics.
  if (threadGlobals.Atomics !== Atomics) patches.intercept('thread.Atomics.wait', takeReply);
  patches.intercept('worker_threads.Worker.prototype.unref', (real, self, args) => {
    reduce(self, Number.POSITIVE_INFINITY);
    return real.apply(self, args);
  });
  // Stop waiting for replies when the patches are undone, because they could no longer be seen.
  patches.onUndo(() => {
    for (const replies of awaited.values()) replies.count = 0;
    awaited.clear();
  });
}
