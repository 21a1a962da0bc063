/** Turns of the event loop that deliver what was sent over the loopback interface, on any system. */
import { nextLoopTurn } from '../../runtime/natives.js';
import { acquireMarkerIfLate } from './late-loopback.js';
import type { LoopbackMarker } from './loopback-marker.js';

interface Pump {
  readonly hasOwner: boolean;
  traffic: number;
}

/** The turns of one deployment. A wait that counts turns in order to let sockets settle takes them from here. */
export class SocketTurns {
  /** The number of clients that are connected to the nodes through the operating system, and not in memory. */
  realClients = 0;
  readonly #pump: Pump;
  /** Undefined until the first use, and null if plain turns are enough. */
  #marker: LoopbackMarker | null | undefined;
  #pendingTurns = 0;

  constructor(pump: Pump) {
    this.#pump = pump;
  }

  /** Whether a turn is waiting for the loopback. */
  get isWaiting(): boolean {
    return this.#pendingTurns > 0;
  }

  /** Resolves when the sockets of this thread have read what was sent to them before, if they are reading. */
  readonly next = (): Promise<void> => this.#turn(this.#neededMarker());

  /** Runs `close`, which stops the nodes, and then gives their clients `turns` turns to notice it. */
  async deliverClose(close: () => Promise<unknown>, turns: number): Promise<void> {
    const marker = this.#neededMarker();
    // The pump calls disable() when it stops, which must not release the marker yet.
    const acquired = this.#marker;
    this.#marker = null;
    try {
      await close();
      for (let turn = 0; turn < turns; turn++) await this.#turn(marker);
    } finally {
      acquired?.release();
    }
  }

  /** Makes all further turns plain ones, for nodes that have stopped or have no sockets. */
  disable(): void {
    this.#marker?.release();
    this.#marker = null;
  }

  #neededMarker(): LoopbackMarker | null {
    // Clients in virtual time connect in memory, and their seeded runs must be the same on every system.
    if (this.#pump.hasOwner && this.realClients === 0) return null;
    if (this.#marker === undefined) this.#marker = acquireMarkerIfLate();
    return this.#marker;
  }

  #turn(marker: LoopbackMarker | null): Promise<void> {
    if (marker === null) return nextLoopTurn();
    this.#pendingTurns++;
    return new Promise((resolve) => {
      const end = (): void => {
        this.#pendingTurns--;
        resolve();
      };
      marker.afterDelivery(end, () => {
        // Reporting traffic keeps virtual time from jumping during the wait.
        if (this.#pump.hasOwner) this.#pump.traffic++;
      });
    });
  }
}
