/** Connects the sockets of code inside virtual time to the nodes in memory, and notes all its other sockets. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { LookupAddress } from 'node:dns';
import { isIP, type LookupFunction, Socket } from 'node:net';
import type { Destination } from './connections.js';
import { type ApplicationParts, active, current, inside, lingering } from './context.js';
import { connectArguments, markConnecting, SOCKET_WRITE, withAddressesOf } from './node-internals.js';
import { emitInside } from './own-servers.js';
import type { Patches } from './patches.js';

const LOCAL_NAMES = ['localhost', '0.0.0.0'];
const LOCAL_ADDRESSES = ['127.0.0.1', '::1', '0.0.0.0', '::'];

interface Target {
  readonly application: ApplicationParts;
  readonly destination: Destination;
}

export function patchSockets(patches: Patches): void {
  patches.wrap(Socket.prototype, 'connect', (real, self, args) => {
    const socket = self as Socket;
    const [options, onConnect] = connectArguments(args);
    const target = targetOf(options);
    const application = target?.application ?? current();
    const connectReally = (given: unknown[]): unknown => {
      application?.sockets.onConnect(socket);
      return real.apply(socket, given);
    };
    if (target === null) return connectReally(args);
    if ('encrypted' in socket) {
      target.application.refuse(
        'this client took tls.connect() before the call, so its TLS connection cannot be made in memory. Import the client inside, or pass it a socket from net.connect().',
      );
      return connectReally(args);
    }
    if (onConnect !== null) socket.once('connect', onConnect);
    inside(target.application, () => connectByName(socket, options, target, () => connectReally([options])));
    return socket;
  });

  patches.wrap(process.getBuiltinModule('node:tls'), 'connect', (real, self, args) => {
    const [first, onSecure] = connectArguments(args);
    const options = { ...first, ...args.slice(1, 3).find((one) => typeof one === 'object') } as typeof first;
    if (options['socket'] !== undefined || targetOf(options) === null) return real.apply(self, args);
    const socket = new Socket({ allowHalfOpen: true }).connect(options as never);
    const secure = withAddressesOf(socket, () => real.call(self, { ...options, socket }, onSecure)) as Socket;
    secure.allowHalfOpen = options['allowHalfOpen'] === true;
    return typeof options['timeout'] === 'number' ? secure.setTimeout(options['timeout']) : secure;
  });

  patches.wrap(Socket.prototype, SOCKET_WRITE, (real, self, args) => {
    current()?.onRealWrite(self as Socket);
    return real.apply(self, args);
  });

  patches.wrap(Socket.prototype, 'on', (real, self, args) => {
    if (args[0] === 'data' || args[0] === 'readable') current()?.onRealRead(self as Socket);
    return real.apply(self, args);
  });

  subscribe('net.server.socket', onAccepted);
  patches.onUndo(() => unsubscribe('net.server.socket', onAccepted));
}

function onAccepted(message: unknown): void {
  const { socket } = message as { readonly socket: Socket };
  const application = current();
  if (application === undefined || application.belongsToNodes(socket)) return;
  application.sockets.add(socket, true);
  // Before Node.js 24 the events of an accepted socket have no async context.
  if (!application.isAmbient) emitInside(socket, application);
}

/** The node that the options of a connection may lead to. A host name has yet to be looked up. */
function targetOf({ host, port, path }: Record<string, unknown>): Target | null {
  if (path) return null;
  const own = current();
  const adopters = own?.isAmbient === false ? [] : [...active].filter((one) => one.adoptsConnections);
  for (const application of [own, lingering(), ...adopters]) {
    if (application === undefined) continue;
    const destination = application.destinationAt(Number(port));
    const name = String(host || 'localhost');
    if (destination !== null && (isIP(name) === 0 || leadsTo(name, destination)))
      return { application, destination };
  }
  return null;
}

export function leadsTo(name: string, { host }: Destination): boolean {
  if (name === host) return true;
  const isAny = host === '0.0.0.0' || host === '::';
  return (
    (LOCAL_NAMES.includes(name) && LOCAL_ADDRESSES.includes(host)) ||
    (isAny && LOCAL_ADDRESSES.includes(name))
  );
}

function connectByName(
  socket: Socket,
  options: Record<string, unknown>,
  { application, destination }: Target,
  connectReally: () => void,
): void {
  const name = String(options['host'] || 'localhost');
  if (leadsTo(name, destination)) {
    application.connections.connect(socket, destination);
    return;
  }
  markConnecting(socket);
  const lookup = (options['lookup'] ?? process.getBuiltinModule('node:dns').lookup) as LookupFunction;
  lookup(name, { all: true }, (error, found: string | LookupAddress[]) => {
    if (socket.destroyed) return;
    const addresses = typeof found === 'string' ? [found] : (found ?? []).map(({ address }) => address);
    if (error) process.nextTick(() => socket.destroy(error));
    else if (addresses.some((address) => leadsTo(address, destination)))
      application.connections.connect(socket, destination);
    else connectReally();
  });
}
