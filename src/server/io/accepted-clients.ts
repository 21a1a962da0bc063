/** The open connections that the nodes of this thread have accepted, for code that outlives their test file. */
import type { Socket } from 'node:net';
import { perThread } from '../../runtime/thread.js';
import type { ClientHost, ClientInput } from '../virtual-network/client-link.js';

export interface AcceptedClient {
  readonly host: ClientHost;
  readonly link: ClientInput;
  /** The node's end of the connection. With TLS, it is the socket that carries RESP. */
  readonly socket: Socket;
  /** Returns the client's socket if that keeps the process alive. Only a connection in memory has this. */
  readonly holdingSocket: (() => Socket | undefined) | undefined;
}

export const acceptedClients = perThread('accepted-clients', (realm) => new realm.Set<AcceptedClient>());

export function noteAccepted(client: AcceptedClient): void {
  acceptedClients.add(client);
  client.socket.once('close', () => acceptedClients.delete(client));
}
