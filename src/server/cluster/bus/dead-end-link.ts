/** A link without a connection: what is sent on it is discarded. */
import type { BusLink, ClusterNode } from '../membership/cluster-node.js';

export class DeadEndLink implements BusLink {
  node: ClusterNode | null = null;
  readonly inbound = false;
  readonly createdAtMs: number;
  readonly peerIp = '';
  readonly localIp = '';
  readonly sendBufferBytes = 0;

  constructor(createdAtMs: number) {
    this.createdAtMs = createdAtMs;
  }

  send(): void {
    // The message is discarded.
  }

  close(): void {
    // There is nothing to close.
  }
}
