/** Lets the simulated TCP connection see the socket of a client in another process or thread. */
import type { Socket } from 'node:net';
import type { ClientHost } from '../virtual-network/client-link.js';
import type { ClientSocket, FindSocket } from '../virtual-network/client-tcp.js';
import type { RemoteSocketState } from '../virtual-network/redirect-hooks.js';
import type { TcpEnd } from '../virtual-network/tcp-end.js';
import type { KeepAlive } from '../virtual-network/tcp-timeouts.js';
import type { ClockController } from './clock-controller.js';

/**
 * Above this many unacknowledged bytes, the socket is paused. The loopback buffers take a few more megabytes before the client's
 * writes wait.
 */
const MAX_UNACKNOWLEDGED_BYTES = 1024 * 1024;

/** The node's end of the connection. */
interface Carrier {
  readonly socket: Socket;
  readonly clockController: ClockController;
  reset(): void;
}

export function remoteSocketFinder(process: ClientHost, carrier: Carrier): FindSocket {
  const { remotePort = 0, localPort = 0 } = carrier.socket;
  return ({ isDisturbed }) => {
    // Skip the lookup of the remote socket while the connection is healthy.
    if (!isDisturbed && process.isSuspended !== true) return undefined;
    const noted = process.network.redirectHooks?.socketAt(remotePort, localPort);
    return noted && new RemoteSocket(noted, carrier);
  };
}

class RemoteSocket implements ClientSocket {
  readonly #noted: RemoteSocketState;
  readonly #carrier: Carrier;

  constructor(noted: RemoteSocketState, carrier: Carrier) {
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
    const { socket, clockController } = this.#carrier;
    if (state !== 'closed' && unacknowledgedBytes > MAX_UNACKNOWLEDGED_BYTES) socket.pause();
    else if (socket.isPaused()) {
      // Report activity, so that the clock stops jumping ahead.
      clockController.traffic++;
      socket.resume();
    }
  }
}
