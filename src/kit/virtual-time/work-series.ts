/**
 * Delivers Redis traffic between the steps of a series of HTTP requests or file operations, where nothing
 * else is running. Traffic normally waits while such work stops the clock, so that the work's speed cannot
 * change a run, but a series would hold it up until its end.
 */
import type { Shuffled } from '../waiting/real-work.js';
import type { Application } from './application.js';
import type { NodeClocks } from './node-clocks.js';

/**
 * Bytes are delivered once in this many file system requests. One readFile() takes four such steps. With
 * fewer, a node's reply could also be ready for one step in one run, and for the next in another.
 */
const STEPS_PER_EXCHANGE = 5;

export class WorkSeries {
  readonly #nodes: NodeClocks;
  readonly #application: Application;
  #steps = 0;

  /** @param ifAllowed runs a function, unless the driver is in a round or has stopped. */
  constructor(nodes: NodeClocks, application: Application, ifAllowed: (deliver: () => void) => void) {
    this.#nodes = nodes;
    this.#application = application;
    const { connections, sockets, work } = application;
    // Bytes sent before a blocking call have their own delivery time, to which only the driver can move the
    // clock.
    const areWaiting = (): boolean => connections.hasPending && !connections.hasSetAside;
    sockets.onRequest = () => {
      if (areWaiting() && sockets.isBetweenRequests) ifAllowed(() => this.#roundTrip());
    };
    work.onStepOfSeries = () => {
      if (++this.#steps % STEPS_PER_EXCHANGE === 0 && areWaiting())
        ifAllowed(() => this.#exchange('replies'));
    };
  }

  /** Called when a gap in the work lets the driver deliver bytes itself. */
  onGap(): void {
    this.#steps = 0;
    if (!this.#application.connections.hasPending) this.#application.sockets.hasResponded = false;
  }

  /**
   * Completes one Redis round trip before the next HTTP request, because a local Redis answers sooner than
   * that takes.
   */
  #roundTrip(): void {
    const { connections, work } = this.#application;
    this.#exchange(work.takeShuffled());
    connections.completeExchange();
    this.#nodes.runReceived();
    this.#exchange('nothing');
  }

  #exchange(shuffled: Shuffled): void {
    const { connections } = this.#application;
    // The bytes take no time, because the clock stands still.
    connections.transit.roundTripMs = 0;
    connections.exchange(shuffled);
  }
}
