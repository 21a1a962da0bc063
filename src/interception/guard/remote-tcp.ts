/**
 * The client side of the simulated TCP faults, for nodes in another process or thread. Loopback loses no
 * packets, so a connection attempt waits here while the node's packets are dropped. Faults on established
 * connections are simulated in the node's process, from the state in SharedSocketState.
 */
import { type EventEmitter, errorMonitor } from 'node:events';
import type { Socket } from 'node:net';
import { localPortOf } from '../../runtime/internals/callbacks.js';
import {
  errnoOf,
  failConnect,
  isHandleInUse,
  parseKeepAliveArguments,
  socketOf,
} from '../../runtime/internals/tcp-handles.js';
import { startRefedClientTimer } from '../../runtime/natives.js';
import { rewriteError, systemError } from '../../runtime/net/system-errors.js';
import type { Patches } from '../../runtime/patches.js';
import { CONNECT_TIMEOUT_MS, SYN_RETRIES_MS } from '../../server/virtual-network/client-handshake.js';
import { KeepAliveSetting } from '../../server/virtual-network/tcp-timeouts.js';
import type { JournalSubscriber } from '../processes/journal-protocol.js';
import type { SharedSocketState } from '../processes/shared-socket-state.js';

const LOOPBACK = /^(?:127\.|::1$)/;

export class RemoteTcpFaults {
  /** The listener for setKeepAlive() calls on each TCP handle. */
  readonly #onKeepAlive = new WeakMap<object, (args: readonly unknown[]) => void>();
  readonly #onError = new WeakMap<Socket, (error: NodeJS.ErrnoException) => void>();

  /**
   * @param memberOf returns the journal subscription, or nothing if the caller's nodes run in this thread.
   */
  constructor(patches: Patches, memberOf: () => JournalSubscriber | null | undefined) {
    for (const method of ['connect', 'connect6'] as const)
      patches.intercept(`tcp_wrap.TCP.prototype.${method}`, (real, self, args) => {
        const [handle, port, member] = [self as object, Number(args[2]), memberOf()];
        const isOfNode = member?.facts.nodes?.deployments.some(({ ports }) => ports.includes(port));
        if (!member || !isOfNode || !LOOPBACK.test(String(args[1]))) return real.apply(self, args);
        const connect = (): unknown => {
          const errno = real.apply(self, args);
          if (errno === 0) this.#describe(handle, port, member.sockets);
          return errno;
        };
        if (!isBlackholed(member, port)) return connect();
        repeatSyn(handle, (isTooLate) => {
          member.journal.catchUp();
          if (!isTooLate && isBlackholed(member, port)) return false;
          const errno = isTooLate ? errnoOf('ETIMEDOUT') : connect();
          if (errno !== 0) failConnect(handle, args[0], errno);
          return true;
        });
        return 0;
      });
    patches.intercept('tcp_wrap.TCP.prototype.setKeepAlive', (real, self, args) => {
      this.#onKeepAlive.get(self as object)?.(args);
      return real.apply(self, args);
    });
  }

  /** Watches the errors of a TLS socket that wraps `socket`, because it takes over the TCP handle. */
  onTlsAround(socket: Socket, secure: EventEmitter): void {
    secure.on(errorMonitor, (error) => this.#onError.get(socket)?.(error));
  }

  #describe(handle: object, nodePort: number, notes: SharedSocketState): void {
    const socket = socketOf(handle);
    const events: EventEmitter = socket;
    const port = Number(localPortOf(handle));
    const keepAlive = new KeepAliveSetting();
    notes.add(port, nodePort);
    this.#onKeepAlive.set(handle, (args) => {
      keepAlive.set(...parseKeepAliveArguments(args));
      notes.add(port, nodePort, { keepAlive: keepAlive.value });
    });
    // The node's process can signal a timeout only by a reset, so the error is rewritten to ETIMEDOUT here.
    const onError = (error: NodeJS.ErrnoException): void => {
      if (error.code !== 'ECONNRESET' && error.code !== 'EPIPE') return;
      if (notes.find(port, nodePort)?.read().hasTimedOut === true)
        rewriteError(error, systemError(error.syscall ?? 'read', 'ETIMEDOUT'));
    };
    this.#onError.set(socket, onError);
    events.on(errorMonitor, onError).prependOnceListener('close', () => {
      events.off(errorMonitor, onError);
      notes.add(port, nodePort, { isClosed: true });
    });
  }
}

function isBlackholed({ facts }: JournalSubscriber, port: number): boolean {
  return facts.names?.darkPorts.includes(port) === true;
}

/**
 * Imitates how Linux retries a TCP connection. It calls `attempt` at the time of each SYN retransmission, and
 * stops when `attempt` returns true. The last call, at the connect timeout, has `isTooLate` set.
 */
function repeatSyn(handle: object, attempt: (isTooLate: boolean) => boolean, count = 0): void {
  const socket = socketOf(handle);
  const delayMs = (SYN_RETRIES_MS[count] ?? CONNECT_TIMEOUT_MS) - (SYN_RETRIES_MS[count - 1] ?? 0);
  const { cancel } = startRefedClientTimer(delayMs, () => {
    socket.off('close', cancel);
    if (isHandleInUse(handle) && !attempt(count === SYN_RETRIES_MS.length))
      repeatSyn(handle, attempt, count + 1);
  });
  socket.once('close', cancel);
}
