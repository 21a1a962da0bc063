/** Passes the redirects on to worker threads, which reach the nodes over loopback. */
import threads, { type WorkerOptions } from 'node:worker_threads';
import type { Patches } from '../../runtime/patches.js';
import type { Boundary } from './boundary.js';
import { INHERITED } from './inheritance.js';
import { hasPermissionModel, PRELOAD, withPreload } from './preload.js';

export function patchWorkers(patches: Patches, boundaryOf: () => Boundary | undefined): void {
  const construct = (target: typeof threads.Worker, args: unknown[], newTarget: object): object => {
    const boundary = boundaryOf();
    const options: WorkerOptions = Object(args[1]);
    const start = (changes: WorkerOptions): object =>
      // The caller's options may be inherited properties.
      Reflect.construct(
        target,
        [args[0], Object.assign(Object.create(options), changes)],
        newTarget as typeof target,
      );
    if (boundary === undefined || hasPermissionModel(process.execArgv)) return start({});
    const given = typeof options.env === 'object' && options.env !== null ? options.env : process.env;
    const inheritance = { ...boundary.handOver(given, false), nodeOptions: given['NODE_OPTIONS'] ?? null };
    const usual = threads.getEnvironmentData(INHERITED);
    threads.setEnvironmentData(INHERITED, JSON.stringify(inheritance));
    try {
      if (PRELOAD === null) return start({});
      // A shared environment cannot have variables of its own.
      if (typeof options.env === 'symbol') {
        const flags = options.execArgv ?? process.execArgv;
        const withFlags = (kept: readonly string[]) =>
          start({ execArgv: ['--require', PRELOAD as string, ...kept] });
        return retrying(flags, options.execArgv === undefined, withFlags);
      }
      const flags = withPreload(given['NODE_OPTIONS']).split(/ (?=-)/);
      return retrying(flags, !options.env, (kept) =>
        start({ env: { ...given, NODE_OPTIONS: kept.join(' ') } }),
      );
    } finally {
      threads.setEnvironmentData(INHERITED, usual);
    }
  };
  patches.replace('worker_threads.Worker', {
    value: new Proxy(threads.Worker, { construct }),
    writable: true,
  });
  // A thread that begins with a class that was saved earlier can tell that it has missed the redirects.
  threads.setEnvironmentData(INHERITED, '');
}

/**
 * A thread inherits flags that apply to the whole process, but Node.js refuses them by name when they are given explicitly.
 * @param areInherited false if the caller has given them, and so gets the error.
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
