/**
 * Records when each node was rescheduled, and when DNS shows that. Hostnames that the setup entry redirects
 * change their IP address accordingly.
 */
import type { Clock, Timer } from '../../../server/time/clock.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';

/**
 * The number of the latest reschedule(). It grows across all deployments, because one name can lead to the
 * nodes of several.
 */
let count = 0;

/**
 * The target of a redirected hostname: the primary, the replica, the cluster's node or the Sentinel with this
 * index, or a fixed node.
 */
type Role = 'primary' | number | `sentinel ${number}` | TestNode;

export class RescheduleLog {
  readonly #kit: DeploymentState;
  readonly #clock: Clock;
  readonly #byRole = new Map<Role, { readonly number: number; publishedAtMs: number }[]>();
  readonly #onPublished: () => void;
  readonly #delays: Timer[] = [];

  /** @param onPublished is called when the DNS delay of a rescheduled node has passed. */
  constructor(kit: DeploymentState, onPublished: () => void) {
    this.#kit = kit;
    this.#onPublished = onPublished;
    this.#clock = kit.clockController.clock;
  }

  add(node: TestNode, delayMs: number): void {
    const relocation = { number: ++count, publishedAtMs: this.#clock.steadyMs() + delayMs };
    for (const role of this.#rolesOf(node))
      this.#byRole.set(role, [...(this.#byRole.get(role) ?? []), relocation]);
    if (delayMs > 0 && this.#kit.network.redirectHooks !== null)
      this.#delays.push(this.#clock.scheduleAfter(delayMs, this.#onPublished));
  }

  /**
   * Returns the sequence number of the latest reschedule() for the role that this node has now, such as the
   * primary or the first replica; 0 if there was none.
   */
  latestOf(node: TestNode): number {
    return this.#lastOf(node, Number.POSITIVE_INFINITY);
  }

  /** Like latestOf(), but counts only the moves whose DNS delay has passed. */
  publishedOf(node: TestNode): number {
    return this.#lastOf(node, this.#clock.steadyMs());
  }

  /** The reschedule() moves whose DNS delay has not passed yet. */
  get unpublished(): { publishedAtMs: number }[] {
    return [...this.#byRole.values()].flat().filter((one) => one.publishedAtMs > this.#clock.steadyMs());
  }

  clear(): void {
    this.#byRole.clear();
    for (const timer of this.#delays.splice(0)) timer.cancel();
  }

  #lastOf(node: TestNode, untilMs: number): number {
    if (this.#byRole.size === 0) return 0;
    const lastIn = (role: Role): number =>
      this.#byRole.get(role)?.findLast(({ publishedAtMs }) => publishedAtMs <= untilMs)?.number ?? 0;
    return Math.max(...this.#rolesOf(node).map(lastIn));
  }

  /**
   * Returns the keys under which a node's address changes are recorded, such as 'primary' or a replica's
   * index. They are roles because a hostname passes to another node after a failover or a removal, and its
   * former addresses must stay unreachable then.
   */
  #rolesOf(node: TestNode): Role[] {
    const { primary, dataNodes } = this.#kit.topology;
    const sentinels = this.#kit.members.filter((member) => !dataNodes.includes(member));
    if (!dataNodes.includes(node)) return [node, `sentinel ${sentinels.indexOf(node)}`];
    if (primary === undefined) return [node, dataNodes.indexOf(node)];
    return [node === primary ? 'primary' : dataNodes.filter((other) => other !== primary).indexOf(node)];
  }
}
