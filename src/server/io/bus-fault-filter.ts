/** Applies injected faults to bus messages that arrive over sockets, keeping each link's order. */
import type { BusMessage } from '../cluster/bus/message.js';
import { FrameQueue } from '../virtual-network/frame-queue.js';
import type { FrameInfo, Network } from '../virtual-network/network.js';
import type { BusTcpLink } from './bus-tcp-link.js';

export interface BusFaultFilterHost {
  readonly network: Network;
  /** The sender and receiver of a message; null if no rule can apply to them. */
  frameOf(link: BusTcpLink, message: BusMessage): FrameInfo | null;
  deliver(link: BusTcpLink, message: BusMessage): void;
}

export class BusFaultFilter {
  readonly #owner: BusFaultFilterHost;
  /** The queues of held messages. A link gets one only when a message is first held. */
  readonly #queues = new Map<BusTcpLink, FrameQueue>();

  constructor(owner: BusFaultFilterHost) {
    this.#owner = owner;
  }

  push(link: BusTcpLink, message: BusMessage): void {
    const { network } = this.#owner;
    const queue = this.#queues.get(link) ?? null;
    const frame = network.isWatched || queue?.isEmpty === false ? this.#owner.frameOf(link, message) : null;
    if (frame === null) {
      this.#owner.deliver(link, message);
      return;
    }
    const passes = FrameQueue.admits(network, queue, frame, (verdict) =>
      this.#queueOf(link).push(frame, network.clock.nowMs(), verdict),
    );
    if (passes) this.#deliver(link, frame);
  }

  /** Drops a closed link's held messages. */
  forget(link: BusTcpLink): void {
    this.#queues.get(link)?.clear();
    this.#queues.delete(link);
  }

  #deliver(link: BusTcpLink, frame: FrameInfo): void {
    this.#owner.network.tell(frame, 'delivered');
    this.#owner.deliver(link, frame.payload as BusMessage);
  }

  #queueOf(link: BusTcpLink): FrameQueue {
    let queue = this.#queues.get(link);
    if (queue === undefined) {
      queue = new FrameQueue(this.#owner.network, (frame) => this.#deliver(link, frame));
      this.#queues.set(link, queue);
    }
    return queue;
  }
}
