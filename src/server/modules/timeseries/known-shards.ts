/** The masters that a node asks in a query by label. As in Redis, timeseries.REFRESHCLUSTER sets them, and a restart forgets them. */
import type { NodeContext } from '../../commands/context.js';
import type { ModulePart } from '../../commands/modules-port.js';
import { type Shard, shardOf, slotOwners } from '../ask-shards.js';

export class KnownShards implements ModulePart {
  /** Null until timeseries.REFRESHCLUSTER. Until then, queries by label see only this node's keys. */
  list: readonly Shard[] | null = null;
  readonly #node: NodeContext;

  constructor(node: NodeContext) {
    this.#node = node;
  }

  /** Whether `list` is set, and has every master that has slots now. */
  get areComplete(): boolean {
    const ids = this.list?.map(({ id }) => id);
    return ids !== undefined && slotOwners(this.#node).every(({ id }) => ids.includes(id));
  }

  refresh(): void {
    this.list = slotOwners(this.#node).map((owner) => shardOf(this.#node, owner));
  }

  stop(): void {
    this.list = null;
  }
}
