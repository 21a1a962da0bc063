/** Where a real server is, and how it is reached there. */
import { connect, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';

export interface Place {
  readonly host: string;
  readonly port: number;
  /** Null: plain TCP. */
  readonly tls: ConnectionOptions | null;
}

/** A connection that keeps no process alive; who asks for it looks after its end. */
export function dial({ host, port, tls }: Place): Socket {
  const socket = tls === null ? connect({ host, port }) : connectTls({ ...tls, host, port });
  socket.setNoDelay(true);
  socket.unref();
  socket.on('error', () => undefined);
  return socket;
}
