/** Reports the work on other threads that no async resource shows. */
import { type Patches, type ReplacementLookup, substitutingHandler } from './patches.js';
import { threadGlobals } from './thread.js';

export interface BackgroundWorkTracker {
  /** @param isSelfContained it ends without help from the nodes. @returns a promise with the same outcome. */
  hold(promise: unknown, what: string, isSelfContained?: boolean): Promise<unknown>;
}

/** V8 compiles on its own threads. @param realm the globals of the thread or of a sandbox. */
export function patchWasmCompilation(
  patches: Patches,
  source: ReplacementLookup<BackgroundWorkTracker>,
  realm: object,
): void {
  const compiling = substitutingHandler(source, (work, args, real) =>
    work.hold(real(...args), 'the compilation of WebAssembly'),
  );
  for (const name of ['compile', 'instantiate', 'compileStreaming', 'instantiateStreaming'] as const)
    patches.intercept(`WebAssembly.${name}`, compiling, Reflect.get(realm, 'WebAssembly') ?? {});
}

export function patchUntrackedWork(patches: Patches, source: ReplacementLookup<BackgroundWorkTracker>): void {
  // In Jest, fetch() compiles its parser in the realm of Node.js, not in that of the test.
  for (const realm of new Set([globalThis, threadGlobals])) patchWasmCompilation(patches, source, realm);

  patches.intercept(
    'sqlite.backup',
    substitutingHandler(source, (work, args, real) => work.hold(real(...args), 'a backup of SQLite')),
  );

  // From Node.js 24 on, the jobs of Web Crypto look like synchronous ones.
  patches.intercept(
    'SubtleCrypto.*',
    substitutingHandler(source, (work, args, real) => work.hold(real(...args), 'a crypto operation', true)),
  );
}
