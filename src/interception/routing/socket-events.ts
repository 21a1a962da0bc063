/**
 * Emits the events of Node.js for lookups and connection attempts on sockets that the router connects itself.
 */
import { type EventEmitter, errorMonitor } from 'node:events';
import { isIP, type Socket } from 'node:net';
import { isIntercepted, restartIdleTimeout, socketIoStateOf } from '../../runtime/internals/sockets.js';
import { connectError } from '../../runtime/net/system-errors.js';

const EVENTS = [
  'lookup',
  'connectionAttempt',
  'connectionAttemptFailed',
  'connectionAttemptTimeout',
  'ready',
] as const;

export function emitLookup(socket: Socket, name: string, ips: readonly string[]): void {
  for (const ip of ips) if (!socket.destroyed) socket.emit('lookup', null, ip, isIP(ip), name);
  // Restart the socket's timeout, so that the time of the DNS lookup does not count against it.
  restartIdleTimeout(socket);
}

/** Reports the error of a lookup just before the socket fails with it. */
export function emitFailedLookup(socket: Socket, name: string, error: Error): void {
  if (!socket.destroyed) socket.emit('lookup', error, undefined, undefined, name);
}

/** Emits 'connectionAttempt', except under nock and MSW, which would assume a TCP handle and crash. */
export function emitConnectionAttempt(socket: Socket, ip: string, port: number): void {
  if (!isIntercepted(socket)) socket.emit('connectionAttempt', ip, port, isIP(ip));
}

/**
 * Emits 'connectionAttempt' for a socket's last attempt, and 'connectionAttemptFailed' if that fails. It does
 * nothing for a real TCP connection, for which Node.js emits them.
 */
export function emitLastAttempt(socket: Socket, ip: string, port: number): void {
  if (socket.destroyed || socketIoStateOf(socket) !== null) return;
  const onError = (error: NodeJS.ErrnoException): void => {
    if (error.syscall === 'connect') socket.emit('connectionAttemptFailed', ip, port, isIP(ip), error);
  };
  const emitter: EventEmitter = socket;
  const stop = (): void => void emitter.off(errorMonitor, onError).off('connect', stop).off('close', stop);
  emitter.on(errorMonitor, onError).on('connect', stop).on('close', stop);
  emitConnectionAttempt(socket, ip, port);
}

/**
 * Emits 'connectionAttemptFailed' if destroy() interrupts the attempt, as Node.js does for a hostname with
 * several addresses.
 */
export function emitAttemptFailedOnDestroy(socket: Socket, ip: string, port: number): void {
  if (socket.destroyed || socketIoStateOf(socket) !== null) return;
  const endings = ['connect', 'connectionAttemptFailed', 'connectionAttemptTimeout'];
  const onClose = (): void =>
    void socket.emit('connectionAttemptFailed', ip, port, isIP(ip), connectError('ECANCELED', ip, port));
  const stop = (): void => {
    socket.off('close', onClose);
    for (const event of endings) socket.off(event, stop);
  };
  socket.prependListener('close', onClose);
  for (const event of endings) socket.on(event, stop);
}

/**
 * Emits 'lookup' and 'connectionAttempt' for a hostname with one IP address. It does so in the next tick, so
 * that the caller of connect() can add its listeners first.
 */
export function emitLookupAndAttempt(socket: Socket, name: string, ip: string, port: number): void {
  process.nextTick(() => {
    emitLookup(socket, name, [ip]);
    emitLastAttempt(socket, ip, port);
  });
}

/** Forwards the lookup and attempt events to a TLS socket, as if it had made the connection itself. */
export function forwardConnectEvents(socket: Socket, secure: Socket): void {
  for (const event of EVENTS)
    socket.on(event, (...args: unknown[]) => {
      const { autoSelectFamilyAttemptedAddresses } = socket;
      if (autoSelectFamilyAttemptedAddresses) Object.assign(secure, { autoSelectFamilyAttemptedAddresses });
      secure.emit(event, ...args);
    });
}
