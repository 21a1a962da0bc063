/** Finds the connections to the nodes that keep the process alive, and tells whether their clients wait for anything. */
import type { Socket } from 'node:net';
import { openSockets } from '../../runtime/internals/sockets.js';
import { type AcceptedClient, acceptedClients } from '../../server/io/accepted-clients.js';
import type { ClientSession } from '../../server/node/clients/client-session.js';
import { fromByteString } from '../../server/resp/byte-string.js';

export interface ClientKeepingAlive {
  /** The client's end of the connection. */
  readonly socket: Socket;
  /** Says what the client waits for, and on which node. It is null for an idle connection. */
  readonly activity: string | null;
  /** When its blocking command times out, on the node's clock. It is 0 if there is none, or it has no timeout. */
  readonly timeoutAtMs: number;
}

const WAITING = 'waiting for a reply';

export function clientsKeepingAlive(): ClientKeepingAlive[] {
  const real = new Map(openSockets().map((one) => [`${one.localPort} ${one.remotePort}`, one]));
  return [...acceptedClients].flatMap((client) => {
    const { host, link, socket: end, holdingSocket } = client;
    const socket = holdingSocket ? holdingSocket() : real.get(`${end.remotePort} ${end.localPort}`);
    if (socket === undefined) return [];
    const activity = activityOf(client, socket);
    const from = link.session?.name ? `, from ${link.session.name}` : '';
    const timeoutAtMs = link.session?.blocked?.timeoutAtMs ?? 0;
    return { socket, activity: activity && `${activity} on ${host.name}${from}`, timeoutAtMs };
  });
}

function activityOf({ host, link, socket: end }: AcceptedClient, socket: Socket): string | null {
  // The session of a relay does not know what its real server still owes the client.
  if (host.isSuspended === undefined) return 'connected to a real server';
  const { session } = link;
  if (!session) return WAITING;
  const { subscriptions, blocked, lastCommand } = session;
  if (subscriptions !== null) {
    const { channels, patterns, shardChannels } = subscriptions;
    const [first = '', ...others] = [...channels, ...patterns, ...shardChannels];
    return `subscribed to ${fromByteString(first)}${others.length > 0 ? ` and ${others.length} more` : ''}`;
  }
  if (session.isMonitor) return 'running MONITOR';
  if (blocked?.kind === 'keys' || blocked?.kind === 'wait') return `blocked in ${lastCommand.toUpperCase()}`;
  // Equal counts at both ends show that nothing is on its way, or is kept back by a fault of the network.
  const hasDelivered =
    socket.bytesWritten === session.bytesIn &&
    socket.bytesRead === end.bytesWritten &&
    link.undeliveredBytes === 0 &&
    link.pendingBytes === 0;
  return hasDelivered && hasAnsweredAll(session) && !socket.writableEnded ? null : WAITING;
}

function hasAnsweredAll(session: ClientSession): boolean {
  const { blocked, postponed, isHeld, hasFault, isEnding, decoder, queuedBytes } = session;
  const hasRequest = blocked !== null || postponed !== null || isHeld || decoder.bufferedBytes > 0;
  return !hasRequest && !hasFault && !isEnding && queuedBytes === 0;
}
