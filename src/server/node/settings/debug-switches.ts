/** What DEBUG turns on and off in a node. */

import { BUS_MESSAGE_TYPES } from '../../cluster/bus/message.js';
import type { ClusterState } from '../../cluster/cluster-state.js';
import type { DebugSwitches } from '../../commands/context.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';

const ALL_TYPES = -2;
const dropsAllTypes = since({ valkey: '8.0.0' });

interface SwitchedNode {
  readonly version: RedisVersion;
  readonly cluster: { readonly state: Pick<ClusterState, 'droppedType'> } | null;
}

export class NodeDebugSwitches implements DebugSwitches {
  activeExpire = true;
  cronPaused = false;
  replyPeakResetMs = 5000;
  resizesReplyBuffers = true;
  skipsChecksums = false;
  allowsAllInScripts = false;
  packedThreshold = 0;
  readonly #node: SwitchedNode;

  constructor(node: SwitchedNode) {
    this.#node = node;
  }

  get droppedPacketType(): number {
    const type = this.#node.cluster?.state.droppedType ?? null;
    if (type === 'all') return ALL_TYPES;
    return type === null ? -1 : BUS_MESSAGE_TYPES.indexOf(type);
  }

  set droppedPacketType(type: number) {
    const { cluster, version } = this.#node;
    if (cluster === null) return;
    cluster.state.droppedType =
      type === ALL_TYPES && dropsAllTypes(version) ? 'all' : (BUS_MESSAGE_TYPES[type] ?? null);
  }
}
