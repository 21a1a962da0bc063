/**
 * Pauses and resumes a node. A real server finds in its sockets all that clients have sent during the pause. Here those bytes
 * are read only by later turns of the event loop, so a node with clients waits for these turns before it handles anything.
 */

import type { ClockController } from '../../../server/io/clock-controller.js';
import type { BackendNode } from '../../backends/backend.js';

/**
 * The turns of the event loop that a resumed node waits for its clients' data: one for a client that writes
 * in a setImmediate, two until the socket is read, and two for which io/socket-order may hold the data.
 */
const READING_TURNS = 5;

export class NodePause {
  readonly #clockController: ClockController;
  /** The resume() call that is still waiting for the sockets to be read, if any. */
  #pending: { readonly backendNode: BackendNode } | null = null;

  constructor(clockController: ClockController) {
    this.#clockController = clockController;
  }

  pause(backendNode: BackendNode): void {
    this.finishResume();
    backendNode.pause();
  }

  resume(backendNode: BackendNode): void {
    if (backendNode.state !== 'paused') return;
    if (backendNode.beginResume === undefined || backendNode.ports.connectionCount === 0)
      backendNode.resume();
    else {
      backendNode.beginResume();
      void this.#readSockets(backendNode);
    }
  }

  /** Completes a pending resume() now, without waiting for more data from the sockets. */
  finishResume(): void {
    const pending = this.#pending;
    this.#pending = null;
    if (pending !== null) this.#clockController.input(() => pending.backendNode.resume());
  }

  async #readSockets(backendNode: BackendNode): Promise<void> {
    const pending = { backendNode };
    this.#pending = pending;
    for (let turn = 0; turn < READING_TURNS && this.#pending === pending; turn++) {
      // Counting traffic keeps a fast-forward from moving the clock meanwhile.
      this.#clockController.traffic++;
      await this.#clockController.socketDelivery.next();
    }
    if (this.#pending === pending) this.finishResume();
  }
}
