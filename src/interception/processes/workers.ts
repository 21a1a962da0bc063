/** Passes the redirects on to worker threads, which reach the nodes over loopback. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { join } from 'node:path';
import threads, { type Worker, type WorkerOptions } from 'node:worker_threads';
import { formatAddress } from '../../kit/routing-rules/hosts.js';
import { isLoaderThread } from '../../runtime/internals/handles.js';
import { isWorkerStartMessage, withPreloadModule } from '../../runtime/internals/workers.js';
import type { Patches } from '../../runtime/patches.js';
import { USE_RUN_ADVICE, warnOnce } from '../../runtime/warn-once.js';
import type { Variables } from '../addresses/environment.js';
import { realServerAt } from '../addresses/real-servers.js';
import {
  type LauncherLinkSource,
  preloadPathsOf,
  REDIRECTS_VARIABLE,
  type RedirectParent,
} from './inheritance.js';
import { hasPermissionModel, PRELOAD_PATH, type PreloadPaths, withPreload } from './preload.js';

export function patchWorkers(
  patches: Patches,
  redirectorOf: () => RedirectParent | undefined,
  linkOf: LauncherLinkSource,
): void {
  /**
   * Calls `start`, which starts a worker thread. During the call, the address redirects are stored with
   * setEnvironmentData(), so that the new thread inherits them.
   */
  const handingOver = <Result>(
    redirector: RedirectParent,
    given: Variables,
    start: (preloadPaths: PreloadPaths) => Result,
  ): Result => {
    const link = linkOf(redirector, given);
    const inheritance = {
      ...redirector.handOver(given, false),
      nodeOptions: given['NODE_OPTIONS'] ?? null,
      launcher: link && { ...link, variables: {} },
    };
    const usual = threads.getEnvironmentData(REDIRECTS_VARIABLE);
    threads.setEnvironmentData(REDIRECTS_VARIABLE, JSON.stringify(inheritance));
    try {
      return start(preloadPathsOf(inheritance));
    } finally {
      threads.setEnvironmentData(REDIRECTS_VARIABLE, usual);
    }
  };
  const guarding = (): RedirectParent | undefined =>
    hasPermissionModel(process.execArgv) ? undefined : redirectorOf();
  /** Whether the worker that is being constructed has already been given the redirects. */
  let isCovered = false;
  const construct = (target: typeof threads.Worker, args: unknown[], newTarget: object): object => {
    const redirector = guarding();
    const options: WorkerOptions = Object(args[1]);
    const start = (changes: WorkerOptions): object => {
      isCovered = true;
      try {
        // The options are extended and not spread, because some of them may be inherited properties.
        const all = Object.assign(Object.create(options), changes);
        return Reflect.construct(target, [args[0], all], newTarget as typeof target);
      } finally {
        isCovered = false;
      }
    };
    if (redirector === undefined) return start({});
    const given = typeof options.env === 'object' && options.env !== null ? options.env : process.env;
    return handingOver(redirector, given, (preloadPaths) => {
      if (PRELOAD_PATH === null) return start({});
      // With SHARE_ENV, the thread cannot have its own NODE_OPTIONS, so the preload goes into execArgv.
      if (typeof options.env === 'symbol') {
        const flags = options.execArgv ?? process.execArgv;
        const withFlags = (kept: readonly string[]) =>
          start({ execArgv: ['--require', PRELOAD_PATH as string, ...kept] });
        return retrying(flags, options.execArgv === undefined, withFlags);
      }
      const flags = withPreload(preloadPaths, given['NODE_OPTIONS']).split(/ (?=-)/);
      return retrying(flags, !options.env, (kept) =>
        start({ env: { ...given, NODE_OPTIONS: kept.join(' ') } }),
      );
    });
  };
  patches.replace('worker_threads.Worker', {
    value: new Proxy(threads.Worker, { construct }),
    writable: true,
  });

  // Code that imported Worker before the patch above still has the original class. To catch its threads,
  // intercept the message with which the Worker constructor sends the script to a new thread.
  patches.intercept('worker_threads.MessagePort.prototype.postMessage', (real, self, args) => {
    const [message, ...rest] = args;
    if (isCovered || PRELOAD_PATH === null || !isWorkerStartMessage(message)) return real.apply(self, args);
    const redirector = guarding();
    const guarded =
      redirector && withPreloadModule(message, PRELOAD_PATH, join(PRELOAD_PATH, '../setup-thread.cjs'));
    if (redirector === undefined || guarded === undefined) return real.apply(self, args);
    const result = handingOver(redirector, process.env, () => real.call(self, guarded, ...rest));
    isCovered = true;
    return result;
  });
  const onStarted = (message: unknown): void => {
    const { worker } = message as { readonly worker: Worker };
    const redirector = isCovered || isLoaderThread(worker) ? undefined : guarding();
    if (redirector !== undefined) onMissedWorker(worker, redirector);
    isCovered = false;
  };
  subscribe('worker_threads', onStarted);
  patches.onUndo(() => unsubscribe('worker_threads', onStarted));
  // A thread inherits this empty value if neither the Worker patch nor the postMessage() patch has seen its
  // start. The thread can then tell that it has missed the address redirects.
  threads.setEnvironmentData(REDIRECTS_VARIABLE, '');
}

/** Warns of a thread that has started without the redirects, and stops it if it could reach a real server. */
function onMissedWorker(worker: Worker, { book }: RedirectParent): void {
  const server = realServerAt(book);
  if (server !== undefined) void worker.terminate();
  const effect =
    server === undefined
      ? 'It reaches whatever really listens at an address of Redis.'
      : `It was stopped, because a real server listens at ${formatAddress(server)}. If that server is meant, list it in the option passThrough.`;
  warnOnce(
    `A worker thread did not get the redirects, because its class Worker was imported before the setup entry. ${effect} Load the entry first. ${USE_RUN_ADVICE}`,
  );
}

/**
 * Starts a worker, and retries without the flags that Node.js rejects. A thread can inherit process-wide
 * flags, but cannot be given them explicitly.
 * @param areInherited false if the user has passed the flags, and so should get the error.
 */
function retrying(
  flags: readonly string[],
  areInherited: boolean,
  start: (flags: readonly string[]) => object,
): object {
  try {
    return start(flags);
  } catch (error) {
    const refused: readonly string[] = String(error).match(/--[\w-]+/g) ?? [];
    const kept = flags.filter((flag) => !refused.includes(flag.replace(/[= ].*/s, '')));
    if (
      !areInherited ||
      Object(error).code !== 'ERR_WORKER_INVALID_EXEC_ARGV' ||
      kept.length === flags.length
    )
      throw error;
    return retrying(kept, true, start);
  }
}
