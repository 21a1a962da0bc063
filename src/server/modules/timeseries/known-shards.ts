/** The masters that a node asks in a query by label. As in Redis, timeseries.REFRESHCLUSTER sets them, and a restart forgets them. */
import type { NodeContext } from '../../commands/context.js';
import type { ModuleState } from '../../commands/modules-api.js';
import { type ShardAddress, shardAddressOf, slotOwners } from '../ask-shards.js';

export class KnownShards implements ModuleState {
  /** Null until timeseries.REFRESHCLUSTER. Until then, queries by label see only this node's keys. */
  list: readonly ShardAddress[] | null = null;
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
    this.list = slotOwners(this.#node).map((owner) => shardAddressOf(this.#node, owner));
  }

  stop(): void {
    this.list = null;
  }
}
