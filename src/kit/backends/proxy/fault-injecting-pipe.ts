/** One direction of a connection between real servers: the network's rules hold, delay or drop its data, in order. */
import { FrameQueue } from '../../../server/virtual-network/frame-queue.js';
import type { FrameInfo, Network } from '../../../server/virtual-network/network.js';

export class FaultInjectingPipe {
  readonly #network: Network;
  readonly #queue: FrameQueue;
  readonly #deliveries = new WeakMap<FrameInfo, () => void>();
  readonly #deliver: (frame: FrameInfo) => void;

  constructor(network: Network) {
    this.#network = network;
    this.#deliver = (frame) => {
      network.tell(frame, 'delivered');
      this.#deliveries.get(frame)?.();
    };
    this.#queue = new FrameQueue(network, this.#deliver);
  }

  push(frame: FrameInfo, deliver: () => void): void {
    this.#deliveries.set(frame, deliver);
    const network = this.#network;
    const queue = this.#queue;
    if (
      FrameQueue.admits(network, queue, frame, (verdict) => queue.push(frame, network.clock.nowMs(), verdict))
    )
      this.#deliver(frame);
  }

  /** Drops the held data of a closed connection. */
  clear(): void {
    this.#queue.clear();
  }
}

/** Matches replication data that consists only of pings and Sentinel hellos. */
const HEARTBEATS =
  /^(?:\*1\r\n\$4\r\nping\r\n|\*3\r\n\$7\r\npublish\r\n\$18\r\n__sentinel__:hello\r\n\$\d+\r\n.*\r\n)+$/i;

/** One direction of a replication stream. */
export class ReplicationPipe {
  readonly to: string;
  /** The bytes of the heartbeats that were sent and have not arrived. */
  heartbeatBytesInFlight = 0;
  readonly #network: Network;
  readonly #from: string;
  readonly #pipe: FaultInjectingPipe;
  readonly #deliver: (bytes: string) => void;

  constructor(network: Network, from: string, to: string, deliver: (bytes: string) => void) {
    this.#pipe = new FaultInjectingPipe(network);
    this.#network = network;
    this.#from = from;
    this.to = to;
    this.#deliver = deliver;
  }

  /**
   * Handles the sender's close during a partition: drops its held data, and runs `close` when the partition
   * heals.
   * @returns false without a partition.
   */
  holdsClose(close: () => void): boolean {
    const frame: FrameInfo = {
      from: this.#from,
      to: this.to,
      traffic: 'replication',
      step: 'close',
      payload: undefined,
      bytes: 0,
    };
    if (!this.#network.isCut(frame)) return false;
    this.#pipe.clear();
    this.#pipe.push(frame, close);
    return true;
  }

  readonly send = (payload: string): void => {
    const bytes = payload.length;
    const heartbeatBytes = HEARTBEATS.test(payload) ? bytes : 0;
    this.heartbeatBytesInFlight += heartbeatBytes;
    this.#pipe.push(
      { from: this.#from, to: this.to, traffic: 'replication', step: 'data', payload, bytes },
      () => {
        this.heartbeatBytesInFlight -= heartbeatBytes;
        this.#deliver(payload);
      },
    );
  };
}
