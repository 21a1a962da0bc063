/** The calls that a net.Socket makes on its TCP handle: lib/net.js and src/tcp_wrap.cc, 20 to 26. */
import type { Socket } from 'node:net';
import { requireBuiltin } from '../catalogue.js';
import { symbolPropertyOf } from './handles.js';

/** With tls.connect(), this is the TLS socket. */
export function socketOf(handle: object): Socket {
  return symbolPropertyOf(handle, 'owner_symbol') as Socket;
}

/** False once its socket has been destroyed, or has gone on to the next address of a name. */
export function isHandleInUse(handle: object): boolean {
  const top = Reflect.get(socketOf(handle), '_handle') as { readonly _parent?: object } | null;
  return top === handle || top?._parent === handle;
}

/** The number that libuv has for this error. */
export function errnoOf(code: string): number | undefined {
  return [...requireBuiltin('node:util').getSystemErrorMap()].find(([, [name]]) => name === code)?.[0];
}

/** @param request the first argument of the handle's connect(). */
export function failConnect(handle: object, request: unknown, errno: unknown): void {
  (request as { oncomplete(...args: unknown[]): void }).oncomplete(errno, handle, request, false, false);
}

/** Reads the arguments of the handle's setKeepAlive(). Only 24.24 and later pass the last two. */
export function parseKeepAliveArguments([isOn, delayS, intervalS, count]: readonly unknown[]): [
  delayMs: number | null,
  probes: { count: number; intervalMs: number },
] {
  return [
    isOn ? 1000 * Math.max(0, Number(delayS)) : null,
    { count: Number(count) || 10, intervalMs: 1000 * (Number(intervalS) || 1) },
  ];
}
