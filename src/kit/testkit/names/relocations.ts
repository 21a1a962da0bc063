/** When each node was rescheduled, and when DNS follows. The names that the setup entry redirects move by this record. */
import type { Clock, Timer } from '../../../server/time/clock.js';
import type { Core } from '../core.js';
import type { TestNode } from '../nodes/test-node.js';

/** The numbers grow across all deployments, because one name can lead to the nodes of several. */
let count = 0;

/** What a name leads to: the primary, the replica with this index, or a fixed node. */
type Role = 'primary' | number | TestNode;

export class Relocations {
  readonly #kit: Core;
  readonly #clock: Clock;
  readonly #byRole = new Map<Role, { readonly number: number; publishedAtMs: number }[]>();
  readonly #onPublished: () => void;
  readonly #delays: Timer[] = [];

  /** @param onPublished is called when a delay has passed. */
  constructor(kit: Core, onPublished: () => void) {
    this.#kit = kit;
    this.#onPublished = onPublished;
    this.#clock = kit.pump.clock;
  }

  add(node: TestNode, delayMs: number): void {
    const relocation = { number: ++count, publishedAtMs: this.#clock.steadyMs() + delayMs };
    this.#byRole.set(this.#roleOf(node), [...(this.#byRole.get(this.#roleOf(node)) ?? []), relocation]);
    if (delayMs > 0 && this.#kit.network.surroundings !== null)
      this.#delays.push(this.#clock.scheduleAfter(delayMs, this.#onPublished));
  }

  /** The number of the last relocation in the node's role; 0 if there was none. */
  latestOf(node: TestNode): number {
    return this.#byRole.get(this.#roleOf(node))?.at(-1)?.number ?? 0;
  }

  /** The same for the last one that lookups show. */
  publishedOf(node: TestNode): number {
    const nowMs = this.#clock.steadyMs();
    return (
      this.#byRole.get(this.#roleOf(node))?.findLast(({ publishedAtMs }) => publishedAtMs <= nowMs)?.number ??
      0
    );
  }

  /** @returns a function that ends the delays of the relocations that are added from now on. */
  watch(): () => void {
    const earlier = count;
    return () => {
      for (const relocation of [...this.#byRole.values()].flat())
        if (relocation.number > earlier) relocation.publishedAtMs = Number.NEGATIVE_INFINITY;
    };
  }

  clear(): void {
    this.#byRole.clear();
    for (const timer of this.#delays.splice(0)) timer.cancel();
  }

  /** A name follows a failover, and the addresses that it has lost must stay silent then. */
  #roleOf(node: TestNode): Role {
    const { primary, dataNodes } = this.#kit.topology;
    if (primary === undefined || !dataNodes.includes(node)) return node;
    return node === primary ? 'primary' : dataNodes.filter((other) => other !== primary).indexOf(node);
  }
}
