/**
 * S23: nobody takes it for true that somebody was heard of later than now, which nodes say whose clocks are ahead: it would not
 * ask for a sign of life until then (clusterProcessGossipSection of cluster.c).
 */
import { clockOf, type Invariant, stateOf, type Watched } from './invariant.js';

/** As much later as clocks may differ in Redis. */
const TOLERANCE_MS = 500;

export class Clocks implements Invariant {
  readonly #watched: Watched;

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  afterRound(): void {
    const { cluster, report } = this.#watched;
    for (const node of cluster.nodes) {
      // Whose clock was set back knows of such moments by itself.
      if (!node.isRunning || node.process.repeatsTime) continue;
      const latestMs = clockOf(node) + TOLERANCE_MS;
      const heard = stateOf(node).nodes.list.find(({ pongReceivedMs }) => pongReceivedMs > latestMs);
      if (heard !== undefined)
        report(
          'S23',
          `${node.name} says that ${heard.id} answered ${heard.pongReceivedMs - clockOf(node)} ms from now`,
        );
    }
  }
}
