/** Notes when code inside virtual time waits for another thread or process, also one that was started outside. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { vitestWorker } from '../../runners/vitest-worker.js';
import type { Target } from '../../runtime/catalogue.js';
import { handleOf, isLoaderThread, keepsProcessAlive } from '../../runtime/internals/handles.js';
import type { Patches } from '../../runtime/patches.js';
import { current, ownPorts } from './context.js';

const WORKER = 'a worker thread';

export function patchThreads(patches: Patches): void {
  // Pools, and import() with module hooks such as those of tsx, call ref() for the duration of a task.
  const holdWhileReferenced = (target: Target, what: string): void =>
    patches.intercept(target, (real, self, args) => {
      if (!ownPorts.has(self as object)) holdUntilUnref(self as object, what);
      return real.apply(self, args);
    });
  holdWhileReferenced('worker_threads.Worker.prototype.ref', WORKER);
  holdWhileReferenced('worker_threads.MessagePort.prototype.ref', WORKER);
  for (const method of ['ref', 'kill'] as const)
    holdWhileReferenced(`child_process.ChildProcess.prototype.${method}`, 'a child process');
  countReplies(patches);
  subscribe('worker_threads', onWorkerStarted);
  patches.onUndo(() => unsubscribe('worker_threads', onWorkerStarted));

  // Within one thread a message arrives in the next turn of the event loop, like the callback of setImmediate().
  patches.intercept('worker_threads.MessagePort.prototype.postMessage', (real, self, args) => {
    const application = current();
    if (application !== undefined) application.activity++;
    return real.apply(self, args);
  });
}

function holdUntilUnref(target: object, what: string): void {
  current()?.work.holdWhile(target, what, () => keepsProcessAlive(handleOf(target)), true);
}

function onWorkerStarted(message: unknown): void {
  holdUntilUnref((message as { readonly worker: object }).worker, WORKER);
}

/** Each message to a worker is taken for a request, until the worker has answered, has ended or is unref()ed. */
function countReplies(patches: Patches): void {
  const awaited = new Map<unknown, { count: number }>();
  patches.intercept('worker_threads.Worker.prototype.postMessage', (real, self, args) => {
    const result = real.apply(self, args);
    const [application, worker] = [current(), self as { readonly threadId: number }];
    if (application === undefined || isLoaderThread(worker)) return result;
    const replies = awaited.get(worker) ?? { count: 0 };
    replies.count++;
    awaited.set(worker, replies);
    application.work.holdWhile(
      replies,
      `a reply from ${WORKER}`,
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
  patches.intercept('worker_threads.Worker.prototype.unref', (real, self, args) => {
    reduce(self, Number.POSITIVE_INFINITY);
    return real.apply(self, args);
  });
  // Later replies would be missed.
  patches.onUndo(() => {
    for (const replies of awaited.values()) replies.count = 0;
    awaited.clear();
  });
}

/** vi.importActual(), file snapshots and annotations wait for vitest's main process, which no async resource shows. */
export function patchVitest(patches: Patches): void {
  const worker = vitestWorker();
  if (worker?.rpc === undefined) return;
  const held = (method: object): object =>
    new Proxy(method, {
      apply(target, self, args) {
        const result: unknown = Reflect.apply(target as () => unknown, self, args);
        current()
          ?.work.hold(result, 'a call to vitest')
          .catch(() => undefined);
        return result;
      },
    });
  const rpc = new Proxy(worker.rpc, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      return typeof member === 'function' ? held(member) : member;
    },
  });
  patches.replace('__vitest_worker__.rpc', { value: rpc, writable: true });
}
