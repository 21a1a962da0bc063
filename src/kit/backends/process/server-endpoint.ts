/** The address and TLS settings of a real server. */
import { connect, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import { nodeAddresses, remoteNodePorts } from '../../../runtime/natives.js';

export interface ServerEndpoint {
  readonly host: string;
  readonly port: number;
  /** The TLS options; null for plain TCP. */
  readonly tls: ConnectionOptions | null;
}

/** Connects to a server. The socket does not keep the process alive. The caller closes it. */
export function connectToServer({ host, port, tls }: ServerEndpoint): Socket {
  remoteNodePorts.add(port);
  nodeAddresses.add(`${host} ${port}`);
  const socket = tls === null ? connect({ host, port }) : connectTls({ ...tls, host, port });
  socket.setNoDelay(true);
  socket.unref();
  socket.on('error', () => undefined);
  return socket;
}
