/** When each node was rescheduled, and when DNS follows. The names that the setup entry redirects move by this record. */
import type { Clock } from '../../../server/time/clock.js';
import type { TestNode } from '../nodes/test-node.js';

/** The numbers grow across all deployments, because one name can lead to the nodes of several. */
let count = 0;

export class Relocations {
  readonly #clock: Clock;
  readonly #byNode = new Map<TestNode, { readonly number: number; publishedAtMs: number }[]>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(node: TestNode, delayMs: number): void {
    const relocation = { number: ++count, publishedAtMs: this.#clock.steadyMs() + delayMs };
    this.#byNode.set(node, [...(this.#byNode.get(node) ?? []), relocation]);
  }

  /** The number of the node's last relocation; 0 if it has had none. */
  latestOf(node: TestNode): number {
    return this.#byNode.get(node)?.at(-1)?.number ?? 0;
  }

  /** The same for the last one that lookups show. */
  publishedOf(node: TestNode): number {
    const nowMs = this.#clock.steadyMs();
    return this.#byNode.get(node)?.findLast(({ publishedAtMs }) => publishedAtMs <= nowMs)?.number ?? 0;
  }

  /** @returns a function that ends the delays of the relocations that are added from now on. */
  watch(): () => void {
    const earlier = count;
    return () => {
      for (const relocation of [...this.#byNode.values()].flat())
        if (relocation.number > earlier) relocation.publishedAtMs = Number.NEGATIVE_INFINITY;
    };
  }

  clear(): void {
    this.#byNode.clear();
  }
}
