/**
 * Delivers Redis traffic between consecutive HTTP requests or file operations, when nothing else is running.
 * Redis traffic normally waits until such I/O has ended, so that the speed of the I/O cannot change a run.
 * Without this file, a long loop of requests would delay the traffic until the loop ends.
 */
import type { UnorderedWrites } from '../../waiting/real-work.js';
import type { Application } from '../application.js';
import type { NodeClocks } from '../driver/node-clocks.js';

/**
 * During a series of file system requests, Redis traffic is delivered once per this many requests. One
 * readFile() makes four. With a lower value, the request at which a reply is delivered could differ between
 * runs.
 */
const STEPS_PER_EXCHANGE = 5;

export class RealWorkSeries {
  readonly #nodes: NodeClocks;
  readonly #application: Application;
  #steps = 0;

  /** @param ifAllowed runs a function, unless the clock driver is moving the clock or has stopped. */
  constructor(nodes: NodeClocks, application: Application, ifAllowed: (deliver: () => void) => void) {
    this.#nodes = nodes;
    this.#application = application;
    const { connections, sockets, work } = application;
    // Leave the delivery to the clock driver if bytes were sent before a blocking call, because it has to
    // move the clock to their send time first.
    const areWaiting = (): boolean => connections.hasPending && !connections.hasSetAside;
    sockets.onRequest = () => {
      if (areWaiting() && sockets.isBetweenRequests) ifAllowed(() => this.#roundTrip());
    };
    work.onStepOfSeries = () => {
      if (++this.#steps % STEPS_PER_EXCHANGE === 0 && areWaiting())
        ifAllowed(() => this.#exchange('replies'));
    };
  }

  /**
   * Called when the clock driver delivers Redis traffic in the normal way. It restarts the count of file
   * system requests after which this class would make an extra delivery.
   */
  onGap(): void {
    this.#steps = 0;
    if (!this.#application.connections.hasPending) this.#application.sockets.hasResponded = false;
  }

  /**
   * Completes one Redis round trip before the next HTTP request is sent, because a local Redis would answer
   * before that request has finished.
   */
  #roundTrip(): void {
    const { connections, work } = this.#application;
    this.#exchange(work.takeShuffled());
    connections.completeExchange();
    this.#nodes.runReceived();
    this.#exchange('nothing');
  }

  #exchange(shuffled: UnorderedWrites): void {
    const { connections } = this.#application;
    // Deliver without a round-trip delay, because the clock is stopped during I/O.
    connections.roundTripDelay.roundTripMs = 0;
    connections.exchange(shuffled);
  }
}
