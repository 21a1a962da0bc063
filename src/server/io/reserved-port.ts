/** A port that is bound before its node exists, so that the node can start synchronously. */
import { createServer, type Server } from 'node:net';
import { bindPort } from './bind-port.js';
import { withFakeTicksFlushed } from './fake-timers.js';
import { BACKLOG, onListening } from './listening.js';
import { giveBackPort } from './port-range.js';

export interface ReservedPort {
  readonly host: string;
  readonly port: number;
  /** The server closes every connection until a node takes it over, and does not keep the process alive. */
  readonly server: Server;
}

/** @throws RedisTestClusterError PORT_IN_USE, START_FAILED. */
export function reservePort(host: string): Promise<ReservedPort> {
  const bind = async (port: number): Promise<ReservedPort> => {
    // This 'connection' handler is never removed, because removing it fails once zone.js has replaced the
    // methods of EventEmitter.
    const server: Server = createServer({ noDelay: true }, (socket) => {
      if (server.listenerCount('connection') === 1) socket.destroy();
    }).unref();
    await onListening(server, { host, port, backlog: BACKLOG });
    return { host, port, server };
  };
  return bindPort(host, null, bind, false);
}

/** Releases a reserved port that no node has taken over. */
export async function releasePort({ port, server }: ReservedPort): Promise<void> {
  await withFakeTicksFlushed(new Promise((resolve) => server.close(resolve)));
  await giveBackPort(port);
}
