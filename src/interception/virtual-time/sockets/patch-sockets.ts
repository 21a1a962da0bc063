/** Connects the sockets of code inside virtual time to the nodes in memory, and notes all its other sockets. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { LookupAddress } from 'node:dns';
import { isIP, type LookupFunction, type Socket } from 'node:net';
import { type Address, reachesListener } from '../../../kit/routing-rules/hosts.js';
import { requireBuiltin } from '../../../runtime/catalogue.js';
import { bytesOfWrite } from '../../../runtime/internals/sockets.js';
import { loopbackProbeSockets } from '../../../runtime/natives.js';
import { deferConnect } from '../../../runtime/net/waiting-socket.js';
import type { Patches } from '../../../runtime/patches.js';
import { watchNewConnection } from '../../other-clocks/connections.js';
import type { ConnectOptions, InMemoryConnector, RouterParticipant } from '../../routing/participant.js';
import { joinRouter } from '../../routing/router.js';
import { emitFailedLookup, emitLookupAndAttempt } from '../../routing/socket-events.js';
import { DIALED_ADDRESS_KEY } from '../../routing/socket-options.js';
import {
  type ApplicationApi,
  applicationsInVirtualTime,
  currentApplication,
  fileApplications,
  isOutsideAnyApplication,
  knownApplications,
  lingeringApplication,
  runInApplication,
} from '../context.js';
import type { Destination } from './connections.js';
import { emitInVirtualTime } from './http-servers.js';

interface Target {
  readonly application: ApplicationApi;
  readonly destination: Destination;
}

const inVirtualTime: RouterParticipant = {
  rulesFor: () => [...(currentApplication()?.rules ?? []), ...(lingeringApplication()?.rules ?? [])],
  connectorFor,
  onRouted: () => {
    const application = currentApplication();
    if (application !== undefined) application.connections.routed++;
  },
  onRealConnection: (socket, options, isRouted) => {
    const application = currentApplication();
    application?.sockets.onConnect(socket, options.path);
    if (application?.tie.contact === null && !isRouted) watchNewConnection(socket, options, application.tie);
  },
};

export function patchSockets(patches: Patches): void {
  patches.onUndo(joinRouter(inVirtualTime));

  patches.intercept('net.Socket.prototype._writeGeneric', (real, self, args) => {
    const application = currentApplication();
    application?.onRealWrite(self as Socket);
    if (application?.policy.refusesEarlierClients === true && application.belongsToNodes(self as Socket))
      application.wokenClients.onMessage(bytesOfWrite(args));
    return real.apply(self, args);
  });

  patches.intercept('net.Socket.prototype.on', (real, self, args) => {
    if (args[0] === 'data' || args[0] === 'readable') currentApplication()?.onRealRead(self as Socket);
    return real.apply(self, args);
  });

  patches.intercept('process.getActiveResourcesInfo', (real, self, args) => {
    const types = real.apply(self, args) as string[];
    for (const { connections } of knownApplications)
      types.push(...new Array(connections.referenced.size).fill('TCPSocketWrap'));
    return types;
  });

  patches.intercept('process._getActiveHandles', (real, self, args) => {
    const handles = real.apply(self, args) as object[];
    for (const { connections } of knownApplications) handles.push(...connections.referenced);
    return handles;
  });

  subscribe('net.server.socket', onAccepted);
  patches.onUndo(() => unsubscribe('net.server.socket', onAccepted));
}

function connectorFor(options: ConnectOptions): InMemoryConnector | null {
  const target = targetOf(options);
  if (target === null) return null;
  return (socket, connectReally) => {
    // `encrypted` alone is not enough, because a plain socket that replaces a TLS one has that property too.
    if (!('encrypted' in socket && socket instanceof requireBuiltin('node:tls').TLSSocket))
      return runInApplication(target.application, () =>
        connectByName(socket, options, target, connectReally),
      );
    target.application.refuse(
      'this client took tls.connect() before the call, so its TLS connection cannot be made in memory. Import the client inside, or pass it a socket from net.connect().',
    );
    connectReally();
  };
}

function onAccepted(message: unknown): void {
  const { socket } = message as { readonly socket: Socket };
  if (loopbackProbeSockets.has(socket)) return;
  for (const file of fileApplications)
    if (file.belongsToNodes(socket)) file.sockets.remoteClients.onAccepted(socket);
  const application = currentApplication();
  if (application === undefined || application.belongsToNodes(socket)) return;
  application.sockets.add(socket, true);
  // Before Node.js 24 the events of an accepted socket have no async context.
  if (!application.ownsThread) emitInVirtualTime(socket, application);
}

/** The node that the options of a connection may lead to. A host name has yet to be looked up. */
function targetOf({ host, port, path, localPort }: ConnectOptions): Target | null {
  if (path) return null;
  const own = currentApplication();
  const adopters =
    own?.ownsThread === false
      ? []
      : [...applicationsInVirtualTime].filter(({ policy }) => policy.adoptsConnections);
  for (const application of [own, lingeringApplication(), ...adopters, ...keptClientOwners(Number(port))]) {
    if (application === undefined) continue;
    const destination = application.destinationAt(Number(port));
    const name = String(host || 'localhost');
    if (destination !== null && (isIP(name) === 0 || reachesListener(name, destination.host)))
      return {
        application,
        destination: typeof localPort === 'number' ? { ...destination, localPort } : destination,
      };
  }
  return null;
}

/**
 * Guesses which applications may own a connection that is opened between two inVirtualTime() calls, as when a
 * hook makes a cluster client contact another node. A socket does not identify its client, so this returns
 * the applications that are connected to some nodes, but not yet to this port.
 */
function keptClientOwners(port: number): ApplicationApi[] {
  if (!isOutsideAnyApplication()) return [];
  return [...knownApplications].filter(
    ({ isLingering, connections }) => isLingering && connections.count > 0 && !connections.leadsTo(port),
  );
}

function connectByName(
  socket: Socket,
  options: ConnectOptions,
  { application, destination }: Target,
  connectReally: () => void,
): void {
  const name = String(options['host'] || 'localhost');
  if (reachesListener(name, destination.host)) {
    const dialed = Reflect.get(options, DIALED_ADDRESS_KEY) as Address | undefined;
    // For a connection that a routing rule has redirected, the router emits the lookup and attempt events
    // itself.
    if (name === 'localhost' && dialed === undefined)
      emitLookupAndAttempt(socket, name, destination.host === '::1' ? '::1' : '127.0.0.1', destination.port);
    application.connections.connect(socket, destination, dialed);
    return;
  }
  const resume = deferConnect(socket);
  const lookup = (options['lookup'] ?? requireBuiltin('node:dns').lookup) as LookupFunction;
  lookup(name, { all: true }, (error, found: string | LookupAddress[]) => {
    const addresses = typeof found === 'string' ? [found] : (found ?? []).map(({ address }) => address);
    const ip = addresses.find((address) => reachesListener(address, destination.host));
    if (error)
      process.nextTick(() => {
        emitFailedLookup(socket, name, error);
        socket.destroy(error);
      });
    else if (ip !== undefined) {
      emitLookupAndAttempt(socket, name, ip, destination.port);
      resume(() => application.connections.connect(socket, destination));
    } else resume(connectReally);
  });
}
