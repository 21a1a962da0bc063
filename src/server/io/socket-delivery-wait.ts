/** Waits until data sent over the loopback interface has arrived, on any operating system. */
import { nextLoopTurn } from '../../runtime/natives.js';
import { acquireProbeIfLoopbackLags } from './late-loopback.js';
import type { LoopbackProbe } from './loopback-probe.js';

interface ClockControllerApi {
  readonly hasOwner: boolean;
  traffic: number;
}

/** Waits for turns of the event loop until the nodes' sockets have received what was sent to them. */
export class SocketDeliveryWait {
  /** The number of clients that are connected to the nodes through the operating system, and not in memory. */
  realClients = 0;
  readonly #clockController: ClockControllerApi;
  /**
   * Detects when the loopback interface has delivered. Undefined until the first use; null if it is not
   * needed.
   */
  #marker: LoopbackProbe | null | undefined;
  #pendingTurns = 0;

  constructor(clockController: ClockControllerApi) {
    this.#clockController = clockController;
  }

  /** Whether a call is waiting for the loopback interface to deliver. */
  get isWaiting(): boolean {
    return this.#pendingTurns > 0;
  }

  /** Resolves when the sockets of this thread have read what was sent to them before, if they are reading. */
  readonly next = (): Promise<void> => this.#turn(this.#neededMarker());

  /**
   * Runs `close`, which stops the nodes, and then gives their clients `turns` turns of the event loop to
   * notice.
   */
  async deliverClose(close: () => Promise<unknown>, turns: number): Promise<void> {
    const marker = this.#neededMarker();
    // `close` stops the ClockController, which calls disable(). Hide the LoopbackProbe from that call, because
    // the waits below still need it.
    const acquired = this.#marker;
    this.#marker = null;
    try {
      await close();
      for (let turn = 0; turn < turns; turn++) await this.#turn(marker);
    } finally {
      acquired?.release();
    }
  }

  /** Stops waiting for the loopback interface, for nodes that have stopped or have no sockets. */
  disable(): void {
    this.#marker?.release();
    this.#marker = null;
  }

  #neededMarker(): LoopbackProbe | null {
    // Under inVirtualTime(), clients connect in memory, so they need no wait for the loopback interface.
    // Their seeded runs must be the same on every system.
    if (this.#clockController.hasOwner && this.realClients === 0) return null;
    if (this.#marker === undefined) this.#marker = acquireProbeIfLoopbackLags();
    return this.#marker;
  }

  #turn(marker: LoopbackProbe | null): Promise<void> {
    if (marker === null) return nextLoopTurn();
    this.#pendingTurns++;
    return new Promise((resolve) => {
      const end = (): void => {
        this.#pendingTurns--;
        resolve();
      };
      marker.afterDelivery(end, () => {
        // Reporting traffic keeps virtual time from jumping during the wait.
        if (this.#clockController.hasOwner) this.#clockController.traffic++;
      });
    });
  }
}
