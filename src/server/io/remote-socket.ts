/** A client in another process or thread, as the TCP model sees it. */
import type { Socket } from 'node:net';
import type { ClientHost } from '../virtual-network/client-link.js';
import type { ClientSocket, FindSocket } from '../virtual-network/client-tcp.js';
import type { NotedSocket } from '../virtual-network/surroundings.js';
import type { TcpEnd } from '../virtual-network/tcp-end.js';
import type { KeepAlive } from '../virtual-network/tcp-timeouts.js';
import type { RealTimePump } from './real-time-pump.js';

/** Beyond this the socket is not read. The buffers of loopback then take a few megabytes more before the client's write waits. */
const MAX_UNACKNOWLEDGED_BYTES = 1024 * 1024;

/** The node's end of the connection. */
interface Carrier {
  readonly socket: Socket;
  readonly pump: RealTimePump;
  reset(): void;
}

export function remoteSocketFinder(process: ClientHost, carrier: Carrier): FindSocket {
  const { remotePort = 0, localPort = 0 } = carrier.socket;
  return ({ isDisturbed }) => {
    // A healthy connection must not cost a look at the notes.
    if (!isDisturbed && process.isSuspended !== true) return undefined;
    const noted = process.network.surroundings?.socketAt(remotePort, localPort);
    return noted && new RemoteSocket(noted, carrier);
  };
}

class RemoteSocket implements ClientSocket {
  readonly #noted: NotedSocket;
  readonly #carrier: Carrier;

  constructor(noted: NotedSocket, carrier: Carrier) {
    this.#noted = noted;
    this.#carrier = carrier;
  }

  get keepAlive(): KeepAlive | null {
    return this.#noted.read().keepAlive;
  }

  get closure(): ClientSocket['closure'] {
    if (this.#carrier.socket.errored) return 'reset';
    return this.#noted.read().isClosed ? 'close' : null;
  }

  timeOut(): void {
    this.#noted.noteTimeout();
    this.#carrier.reset();
  }

  onProgress({ state, unacknowledgedBytes }: TcpEnd): void {
    const { socket, pump } = this.#carrier;
    if (state !== 'closed' && unacknowledgedBytes > MAX_UNACKNOWLEDGED_BYTES) socket.pause();
    else if (socket.isPaused()) {
      // Ends a jump of the clock.
      pump.traffic++;
      socket.resume();
    }
  }
}
