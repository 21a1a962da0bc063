/** Reads the internal state of a worker of vitest 3.2 to 5. There is no public API for it. */

/** The fields of vitest's `WorkerGlobalState` that are used here. */
export interface VitestWorker {
  /** The file that is running. */
  readonly filepath?: string;
  /** The task that began last. */
  readonly current?: unknown;
  readonly config: {
    readonly root: string;
    readonly hookTimeout?: number;
    readonly isolate?: boolean;
    readonly pool?: string;
    readonly setupFiles?: readonly string[];
    /** The order in which hooks and setup files run. Early releases of vitest 0 lack this field. */
    readonly sequence?: { readonly hooks: string; readonly setupFiles?: string };
  };
  /** The worker's pool and number. vitest 0 has no `pool`. */
  readonly ctx: { readonly pool?: string; readonly workerId?: number };
  /** The modules that are being imported, from vitest 4 on. */
  readonly resolvingModules?: ReadonlySet<string>;
  readonly moduleCache?: ReadonlyMap<string, { readonly resolving?: boolean }>;
  /** The methods of the main process. */
  readonly rpc?: object;
}

/** Returns the state of the current vitest worker; undefined in another runner. */
export function vitestWorker(globals: object = globalThis): VitestWorker | undefined {
  return Reflect.get(globals, '__vitest_worker__') as VitestWorker | undefined;
}

/**
 * Whether vitest is importing a module. Its import() waits for a message from another process, which no async
 * resource shows.
 */
export function isVitestImporting(): boolean {
  const worker = vitestWorker();
  if (worker?.resolvingModules !== undefined) return worker.resolvingModules.size > 0;
  for (const module of worker?.moduleCache?.values() ?? []) if (module.resolving === true) return true;
  return false;
}
