/** The undocumented parts of the async resources of Node.js: requests, streams, child processes and worker threads. */
import type { Readable } from 'node:stream';
import { runInNewContext } from 'node:vm';
import { symbolOf } from './symbols.js';

/** A synchronous crypto job has no callback, and never ends as an async resource: lib/internal/crypto/random.js and others, 20 to 26. */
export function isAsyncCryptoJob(job: object): boolean {
  return 'ondone' in job;
}

/** Requests and jobs of lib/fs.js have a callback. The reads of src/node_file.cc for a Blob or a web stream have none, 20 to 26. */
export function isFileStreamRead(type: string, request: object): boolean {
  return type === 'FSREQCALLBACK' && !('oncomplete' in request || 'ondone' in request);
}

/** A property whose key is a symbol that Node.js does not export. */
export function symbolPropertyOf(owner: object | undefined, description: string): object | undefined {
  const key = symbolOf(owner ?? {}, description);
  return key && (Reflect.get(owner ?? {}, key) ?? undefined);
}

/**
 * The input stays in the handle after an error, and while the stream waits for its reader with a `_read` of its own:
 * `processChunk()` and `processCallback()` in lib/zlib.js, 20 to 26.
 */
export function isCompressing(zlibHandle: object): boolean {
  if (Reflect.get(zlibHandle, 'buffer') == null) return false;
  const stream = symbolPropertyOf(zlibHandle, 'owner_symbol') as Readable | undefined;
  return stream === undefined || (!stream.destroyed && stream._read === Object.getPrototypeOf(stream)._read);
}

/** `_close()` in lib/zlib.js takes the handle from its stream, 20 to 26. */
export function isZlibOpen(zlibHandle: object): boolean {
  return Reflect.get(symbolPropertyOf(zlibHandle, 'owner_symbol') ?? {}, '_handle') !== null;
}

/** A closed pipe has an error code in place of its descriptor: src/stream_base.cc, 20 to 26. On Windows an open one has -1. */
export function isPipeOpen(pipeHandle: object): boolean {
  return Number(Reflect.get(pipeHandle, 'fd')) >= -1;
}

/** The id under which async hooks have seen the handle of a socket: lib/net.js, 20 to 26. */
export function asyncIdOfSocket(socket: object): number | undefined {
  return (socket as { readonly _handle?: { getAsyncId?(): number } | null })._handle?.getAsyncId?.();
}

/** `stop()` in lib/internal/fs/watchers.js takes the handle from the watcher of fs.watchFile(), 20 to 24. */
export function isStatWatcherActive(statWatcher: object): boolean {
  return Reflect.get(statWatcher, '_handle') !== null;
}

/** It has `lookup(address, callback)`, which comes before each bind, connect and send: lib/internal/dgram.js, 20 to 26. */
export function udpHandleOf(socket: object): object | undefined {
  return Reflect.get(symbolPropertyOf(socket, 'state symbol') ?? {}, 'handle');
}

/** The argument for keepsProcessAlive() of a Worker, a ChildProcess or a MessagePort: lib/internal/worker.js and lib/internal/child_process.js, 20 to 26. */
export function nativeHandleOf(owner: object): object {
  return symbolPropertyOf(owner, 'kHandle') ?? Reflect.get(owner, '_handle') ?? owner;
}

/** The thread of module.register(). Its replies are read without an event: lib/internal/worker.js, 20 to 26. */
export function isLoaderThread(worker: object): boolean {
  return worker.constructor.name === 'InternalWorker';
}

let gc: (() => void) | undefined;

export function collectGarbage(): void {
  gc ??= globalThis.gc;
  if (gc === undefined) {
    const { setFlagsFromString } = process.getBuiltinModule('node:v8');
    setFlagsFromString('--expose-gc');
    gc = runInNewContext('gc') as () => void;
    setFlagsFromString('--no-expose-gc');
  }
  gc();
}

/** For the async resource of a child process, a pipe or a worker thread: it is open, not unref()ed, and not stdio. */
export function keepsProcessAlive(handle: object): boolean {
  const fields = handle as { readonly fd?: number; hasRef?(): boolean };
  return fields.hasRef?.() === true && (fields.fd ?? 3) > 2;
}
