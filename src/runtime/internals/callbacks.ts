/** The undocumented parts of Node.js that show what a thread is doing at little cost. */
import { createHook, type HookCallbacks } from 'node:async_hooks';
import type { Socket } from 'node:net';
import { promiseHooks } from 'node:v8';
import { symbolPropertyOf } from './handles.js';

/**
 * Enables an async hook without the promise hooks of V8, which make `await` several times slower. Where Node.js lacks the option
 * `trackPromises`, `enablePromiseHooks()` in lib/internal/async_hooks.js calls this method, 20 to 24. The hook still sees promises
 * once another has turned them on.
 */
export function enableHookWithoutPromises(callbacks: HookCallbacks): void {
  const { createHook: original } = promiseHooks;
  promiseHooks.createHook = () => () => undefined;
  try {
    createHook({ ...callbacks, trackPromises: false } as HookCallbacks).enable();
  } finally {
    promiseHooks.createHook = original;
  }
}

/** The file descriptor of a socket, which is -1 on Windows, and the id of its callbacks: src/stream_base.cc and src/async_wrap.cc, 20 to 24. */
export function socketIdsOf(socket: Socket): { readonly fd: number; readonly asyncId: number } {
  const handle = Object(Reflect.get(socket, '_handle')) as { fd?: number; getAsyncId?(): number };
  return { fd: handle.fd ?? -1, asyncId: handle.getAsyncId?.() ?? -1 };
}

/** A TCP handle has its port as soon as `connect()` has returned: src/tcp_wrap.cc, 20 to 24. */
export function localPortOf(tcpHandle: object): number | undefined {
  const address: { port?: number } = {};
  (tcpHandle as { getsockname?(into: object): number }).getsockname?.(address);
  return address.port;
}

/** Whether libuv has bytes for a pipe that did not fit. It writes them without a callback: src/stream_wrap.cc, 20 to 24. */
export function hasQueuedBytes(pipeHandle: object): boolean {
  return Number(Reflect.get(pipeHandle, 'writeQueueSize')) > 0;
}

/** The pipe behind process.send(), which is older than any hook: `kChannelHandle` in lib/internal/child_process.js, 20 to 24. */
export function ipcChannelHandle(): object | undefined {
  return symbolPropertyOf(process, 'kChannelHandle');
}

/** Whether a socket is the standard output or error: lib/internal/bootstrap/switches/is_main_thread.js, 20 to 24. */
export function isStdio(socket: Socket): boolean {
  return Reflect.get(socket, '_isStdio') === true;
}
