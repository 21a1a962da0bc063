/** Applies injected faults to bus messages that arrive over sockets, keeping each link's order. */
import type { BusMessage } from '../cluster/bus/message.js';
import { Lane } from '../virtual-network/lane.js';
import type { FrameInfo, Network } from '../virtual-network/network.js';
import type { BusTcpLink } from './bus-tcp-link.js';

export interface BusRulesOwner {
  readonly network: Network;
  /** The sender and receiver of a message; null if no rule can apply to them. */
  frameOf(link: BusTcpLink, message: BusMessage): FrameInfo | null;
  deliver(link: BusTcpLink, message: BusMessage): void;
}

export class BusRules {
  readonly #owner: BusRulesOwner;
  /** The queues of held messages. A link gets one only when a message is first held. */
  readonly #lanes = new Map<BusTcpLink, Lane>();

  constructor(owner: BusRulesOwner) {
    this.#owner = owner;
  }

  push(link: BusTcpLink, message: BusMessage): void {
    const { network } = this.#owner;
    const lane = this.#lanes.get(link) ?? null;
    const frame = network.isWatched || lane?.isEmpty === false ? this.#owner.frameOf(link, message) : null;
    if (frame === null) {
      this.#owner.deliver(link, message);
      return;
    }
    const passes = Lane.admits(network, lane, frame, (verdict) =>
      this.#laneOf(link).push(frame, network.clock.nowMs(), verdict),
    );
    if (passes) this.#deliver(link, frame);
  }

  /** Drops a closed link's held messages. */
  forget(link: BusTcpLink): void {
    this.#lanes.get(link)?.clear();
    this.#lanes.delete(link);
  }

  #deliver(link: BusTcpLink, frame: FrameInfo): void {
    this.#owner.network.tell(frame, 'delivered');
    this.#owner.deliver(link, frame.payload as BusMessage);
  }

  #laneOf(link: BusTcpLink): Lane {
    let lane = this.#lanes.get(link);
    if (lane === undefined) {
      lane = new Lane(this.#owner.network, (frame) => this.#deliver(link, frame));
      this.#lanes.set(link, lane);
    }
    return lane;
  }
}
