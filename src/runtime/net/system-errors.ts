/** Errors of sockets and lookups, with the fields that Node.js gives them. */
import { constants } from 'node:os';

type SocketCode =
  | 'EADDRNOTAVAIL'
  | 'ECANCELED'
  | 'ECONNREFUSED'
  | 'ECONNRESET'
  | 'EALREADY'
  | 'EINVAL'
  | 'EPIPE'
  | 'ETIMEDOUT';

/** The numbers of libuv. */
const LOOKUP_ERRNO = { ENOTFOUND: -3008, EAI_AGAIN: -3001 } as const;

export function systemError(syscall: string, code: SocketCode, detail = ''): Error {
  return Object.assign(new Error(`${syscall} ${code}${detail}`), {
    errno: -constants.errno[code],
    code,
    syscall,
  });
}

/** Like Node.js's own, it has no frame of the caller. A runner would look up a source map for each frame of each refused attempt. */
export function connectError(code: SocketCode, address: string, port: number): Error {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = systemError('connect', code, ` ${address}:${port}`);
  Error.stackTraceLimit = stackTraceLimit;
  return Object.assign(error, { address, port });
}

/** Gives an error of the operating system the message and the fields of another, before its listeners get it. */
export function rewriteError(error: Error, like: Error): void {
  error.stack &&= error.stack.replace(error.message, like.message);
  Object.assign(error, like, { message: like.message });
}

export function bindError(address: string): Error {
  return Object.assign(systemError('bind', 'EADDRNOTAVAIL', ` ${address}`), { address });
}

/** The error of a connection that has tried several addresses. */
export function aggregateConnectError(errors: readonly NodeJS.ErrnoException[]): Error {
  // biome-ignore lint/suspicious/useErrorMessage: that of Node.js has no message either.
  return Object.assign(new AggregateError(errors), { code: errors[0]?.code });
}

export function lookupError(hostname: string, code: keyof typeof LOOKUP_ERRNO): Error {
  const syscall = 'getaddrinfo';
  const fields = { errno: LOOKUP_ERRNO[code], code, syscall, hostname };
  return Object.assign(new Error(`${syscall} ${code} ${hostname}`), fields);
}

/** What the callback of a write gets if its socket never connects. */
export function writeBeforeConnectError(): Error {
  return Object.assign(new Error('Socket closed before the connection was established'), {
    code: 'ERR_SOCKET_CLOSED_BEFORE_CONNECTION',
  });
}

/** What the callback of an unfinished write gets when its socket is destroyed. Node.js 20 reports a success. */
export function cancelledWriteError(): Error | undefined {
  return Number.parseInt(process.versions.node, 10) < 22 ? undefined : systemError('write', 'ECANCELED');
}
