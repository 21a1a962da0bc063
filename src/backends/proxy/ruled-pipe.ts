/** One direction of a connection between real servers: the rules of the network hold, delay or lose what goes over it, in order. */
import { Lane } from '../../network/lane.js';
import type { FrameInfo, Network } from '../../network/network.js';

export class RuledPipe {
  readonly #network: Network;
  readonly #lane: Lane;
  readonly #deliver: (frame: FrameInfo) => void;

  constructor(network: Network, deliver: (frame: FrameInfo) => void) {
    this.#network = network;
    this.#deliver = (frame) => {
      network.tell(frame, 'delivered');
      deliver(frame);
    };
    this.#lane = new Lane(network, this.#deliver);
  }

  push(frame: FrameInfo): void {
    const network = this.#network;
    const nowMs = network.clock.nowMs();
    if (!this.#lane.isEmpty) {
      this.#lane.push(frame, nowMs);
      return;
    }
    const judgement = network.isWatched ? network.judge(frame) : 'pass';
    if (judgement === 'pass') this.#deliver(frame);
    else if (judgement === 'drop') network.tell(frame, 'dropped');
    else this.#lane.push(frame, nowMs, judgement);
  }

  /** The connection is gone, and with it what waited. */
  clear(): void {
    this.#lane.clear();
  }
}
