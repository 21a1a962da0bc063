/**
 * Warns if a file's clients use only other Redis servers. Hooks and fixtures redirect nothing, so an
 * application that has missed their address can pass its tests on another Redis.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { type EventEmitter, errorMonitor } from 'node:events';
import type { Socket } from 'node:net';
import { abbreviateList } from '../base/words.js';
import { isCalledByRedisClient } from '../interception/guard/clients.js';
import { onFirstCommand } from '../interception/guard/first-commands.js';
import { FixedAddresses } from '../interception/guard/fixed-addresses.js';
import { canonicalHost } from '../kit/routing-rules/hosts.js';
import { hostnameOf } from '../runtime/internals/sockets.js';
import { localNodeUsage, nodeSockets, remoteNodePorts } from '../runtime/natives.js';
import { Patches } from '../runtime/patches.js';
import { warnOnce } from '../runtime/warn-once.js';

const NEW_SOCKETS = 'net.client.socket';

/**
 * Notes where this thread's Redis clients go, until one of them uses any nodes of this package.
 * @returns a function that ends the watch, and warns if they all went elsewhere.
 */
export function watchForOtherServers(call: string): () => void {
  const commandsBefore = localNodeUsage.commandCount;
  const addresses = new Set<string>();
  const patches = new Patches();
  let hasOwnPort = false;
  const usesNodes = (): boolean => hasOwnPort || localNodeUsage.commandCount !== commandsBefore;

  const note = (socket: Socket, ip: string | undefined, port: number | undefined): void => {
    const host = hostnameOf(socket) ?? ip ?? 'a Unix socket';
    if (port === undefined) addresses.add(host);
    else if (localNodeUsage.ports.has(port) || remoteNodePorts.has(port)) hasOwnPort = true;
    // A client of a later block's nodes may be waiting for them.
    else if (!FixedAddresses.includes({ host: canonicalHost(host), port }))
      addresses.add(`${host.includes(':') ? `[${host}]` : host}:${port}`);
  };

  // Writes also reveal a client that connected on import, before any hook.
  onFirstCommand(patches, (socket) => {
    if (usesNodes()) patches.undo();
    else if (isOutgoing(socket)) note(socket, socket.remoteAddress, socket.remotePort);
    return undefined;
  });

  // A client that cannot connect writes nothing, and an application with a fallback hides the error.
  const onSocket = (message: unknown): void => {
    if (usesNodes() || !isCalledByRedisClient()) return;
    const { socket } = message as { socket: Socket };
    (socket as EventEmitter).once(errorMonitor, (error) => {
      const { syscall, address, port } = error.errors?.[0] ?? error;
      if (syscall === 'connect' || syscall === 'getaddrinfo') note(socket, address, port);
    });
  };
  subscribe(NEW_SOCKETS, onSocket);
  patches.onUndo(() => unsubscribe(NEW_SOCKETS, onSocket));

  return () => {
    patches.undo();
    if (usesNodes() || addresses.size === 0) return;
    const named = abbreviateList([...addresses].sort());
    warnOnce(
      `No client has used the nodes of ${call}, but Redis clients went to ${named}. Hooks and fixtures redirect nothing. If your application reads its address on import, use the setup entry or run: see "Test your application" in node_modules/redis-test-cluster/docs/applications.md.`,
      `clients went to ${named}`,
    );
  };
}

/**
 * Whether a socket is a client's connection to a server. A server's reply, a node's message to another node
 * and a line on stdout can all look like a command.
 */
export function isOutgoing(socket: Socket): boolean {
  return (
    !Reflect.get(socket, 'server') &&
    !nodeSockets.has(socket) &&
    (socket.remotePort !== undefined || isCalledByRedisClient())
  );
}
