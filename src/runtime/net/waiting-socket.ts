/** A socket whose connection is made later, or never. */
import type { Socket } from 'node:net';
import {
  addPendingWrite,
  markConnecting,
  resetOnConnect,
  truncatePendingWrites,
  undestroySocket,
} from '../internals/sockets.js';
import { writeBeforeConnectError } from './system-errors.js';

type Call = readonly [method: 'write' | 'end', args: unknown[]];

/**
 * Lets a socket look as if it were connecting. What is written meanwhile is kept back, because Node.js resets the state of the
 * stream when it begins to connect.
 * @returns a function that runs `connect` unless the socket has been destroyed, and then passes the writes on.
 */
export function deferConnect(socket: Socket): (connect: () => void) => void {
  // A socket that is used again is destroyed until it connects.
  undestroySocket(socket);
  markConnecting(socket);
  truncatePendingWrites(socket, 0);
  const calls: Call[] = [];
  const keep = (...call: Call): true => {
    calls.push(call);
    addPendingWrite(socket, call[1]);
    return true;
  };
  Object.assign(socket, {
    write: (...args: unknown[]) => keep('write', args),
    end: (...args: unknown[]) => keep('end', args) && socket,
    resetAndDestroy: () => resetOnConnect(socket),
  });
  const restoreClose = completeClose(socket);
  const release = (): void => {
    restoreClose();
    for (const method of ['write', 'end', 'resetAndDestroy']) Reflect.deleteProperty(socket, method);
  };
  // Node.js has begun only the first write. It goes on counting that one, and fails the others with the socket's error.
  const onClose = (): void => {
    release();
    truncatePendingWrites(socket, 1);
    for (const [index, [method, args]] of calls.entries()) {
      const done = args.find((one) => typeof one === 'function');
      const isBegun = index === 0 && method === 'write';
      if (done) process.nextTick(done, (!isBegun && socket.errored) || writeBeforeConnectError());
    }
  };
  socket.prependOnceListener('close', onClose);
  return (connect) => {
    if (socket.destroyed) return;
    socket.off('close', onClose);
    release();
    truncatePendingWrites(socket, 0);
    try {
      connect();
    } catch (error) {
      socket.destroy(error as Error);
    }
    if (socket.destroyed) socket.once('close', completeClose(socket));
    for (const [method, args] of calls.splice(0)) Reflect.apply(socket[method], socket, args);
  };
}

/** Adds `hadError` to the event 'close', where Node.js omits it for a socket without a handle. @returns a function that undoes this. */
function completeClose(socket: Socket): () => void {
  const { emit } = socket;
  const wasOwn = Object.hasOwn(socket, 'emit');
  const completing = (...args: unknown[]): boolean =>
    Reflect.apply(emit, socket, args[0] === 'close' ? ['close', args[1] ?? Boolean(socket.errored)] : args);
  socket.emit = completing;
  return () => {
    if (socket.emit !== completing) return;
    if (wasOwn) socket.emit = emit;
    else Reflect.deleteProperty(socket, 'emit');
  };
}
