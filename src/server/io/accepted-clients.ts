/**
 * The open connections that the nodes of this thread have accepted. The list is kept per thread, for code
 * that outlives the test file that started the nodes.
 */
import type { Socket } from 'node:net';
import { perThread } from '../../runtime/thread.js';
import type { ClientHost, ClientInput } from '../virtual-network/client-link.js';

export interface AcceptedClient {
  readonly host: ClientHost;
  readonly link: ClientInput;
  /** The node's end of the connection. With TLS, it is the socket that carries RESP. */
  readonly socket: Socket;
  /**
   * Returns the client's socket if it keeps the Node.js process alive. Only in-memory connections have this
   * function.
   */
  readonly holdingSocket: (() => Socket | undefined) | undefined;
}

export const acceptedClients = perThread('accepted-clients', (realm) => new realm.Set<AcceptedClient>());

export function trackAcceptedClient(client: AcceptedClient): void {
  acceptedClients.add(client);
  client.socket.once('close', () => acceptedClients.delete(client));
}
