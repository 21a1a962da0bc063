/** Tells the connections to other programs from those to the servers of this thread. */
import type { Socket } from 'node:net';
import { type Address, canonicalHost, formatAddress } from '../../kit/routing-rules/hosts.js';
import { activeHandles } from '../../runtime/internals/active-sockets.js';
import { listensInThisProcess } from '../../runtime/internals/own-ports.js';
import { isMocked, socketIoStateOf } from '../../runtime/internals/sockets.js';
import { localNodeUsage } from '../../runtime/natives.js';
import { listeningAddresses } from '../addresses/listeners.js';
import { isAddressFree } from '../addresses/own-servers.js';
import { addressInOptions } from '../routing/connect.js';
import type { ConnectOptions } from '../routing/participant.js';
import { type ContactListener, staysOnMachine, watchConnection } from './contacts.js';

/** The sockets that are known to lead to no other program. */
const harmless = new WeakSet<Socket>();

/** Call it before a socket connects that no rule has routed to a node. */
export function watchNewConnection(socket: Socket, options: ConnectOptions, listener: ContactListener): void {
  harmless.add(socket);
  watchConnection(socket, addressInOptions(options), isOwn, {
    isAhead: listener.isAhead,
    waitOut: (name) => listener.waitOut(name),
    onContact(name) {
      // Another application may use it too.
      harmless.delete(socket);
      listener.onContact(name);
    },
  });
}

/**
 * Names the other program behind a socket that code in virtual time writes to, and that may have been opened
 * in real time; null if there is none.
 */
export function programBehind(socket: Socket): string | null {
  const state = harmless.has(socket) || socket.connecting ? null : socketIoStateOf(socket);
  if (state === null) return null;
  const { remoteAddress = '', remotePort: port } = socket;
  const isClient = !Reflect.get(socket, 'server') && !isMocked(socket) && !('fd' in socket);
  // The path of a Unix socket is unknown by now. It differs from the pipes of children and tools by
  // being readable and keeping the process alive.
  const isOther =
    isClient &&
    (port === undefined
      ? state.hasRef && socket.readable && ![...listeningAddresses()].some(isPath)
      : !(staysOnMachine(socket) && isOwn({ host: 'localhost', port })));
  if (isOther)
    return port === undefined
      ? 'the program behind a Unix socket'
      : formatAddress({ host: canonicalHost(remoteAddress), port });
  harmless.add(socket);
  return null;
}

/** Names a program to which this thread has an open TCP connection; null if there is none. */
export function findOpenConnection(): string | null {
  for (const handle of activeHandles()) {
    const name = 'remotePort' in handle && handle.remotePort ? programBehind(handle as Socket) : null;
    if (name !== null) return name;
  }
  return null;
}

function isOwn(address: Address): boolean {
  const name = formatAddress(address);
  if (localNodeUsage.ports.has(address.port) || listeningAddresses().has(name)) return true;
  // A server that began to listen before virtual time, and is unref()ed, is in neither list.
  return !isAddressFree(address) && listensInThisProcess(address.port || name);
}

function isPath(address: string): boolean {
  return !address.startsWith('localhost:');
}
