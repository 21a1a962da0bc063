/** The nodes of a cluster come and go, and slots are shared out anew. */

import type { Instance, NodePlan } from '../../backends/backend.js';
import { invalid, show } from '../../base/arguments.js';
import { ConfigError } from '../../config/config-error.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type {
  AddNodeOptionsOf,
  RebalanceOptionsOf,
  ReplacementOf,
  ReshardOptionsOf,
  RollingReplaceOptionsOf,
} from '../../protocol/types/topology.js';
import { readVersion } from '../../releases/read-version.js';
import type { RedisVersion } from '../../releases/releases.js';
import { listOf } from '../../testkit/faults/message-filter.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import { hasZones } from '../../testkit/nodes/zones.js';
import { join, leave, type MembershipOwner } from './moves/membership.js';
import { checkMaster } from './moves/node-commands.js';
import { moveSlots, planRebalance, planReshard, slotsOf } from './moves/resharding.js';
import type { SlotMoveOwner } from './moves/slot-move.js';
import { planNewNode } from './new-node.js';
import { readinessProblem } from './readiness.js';

/** Options of `reshard()`. */
export type ReshardOptions = ReshardOptionsOf<TestNode>;

/** Options of `rebalance()`. */
export type RebalanceOptions = RebalanceOptionsOf<TestNode>;

/** Options of `rollingReplace()`. */
export type RollingReplaceOptions = RollingReplaceOptionsOf<TestNode>;

/** A node and the node that replaced it. */
export type Replacement = ReplacementOf<TestNode>;

/** What a node was when the cluster was ready. */
interface FirstMember {
  readonly node: TestNode;
  readonly instance: Instance;
}

/** Options of `addNode()`. */
export type AddNodeOptions = AddNodeOptionsOf<TestNode>;

/** What those who let nodes come and go need of their cluster. */
export interface MembersOwner {
  readonly pump: RealTimePump;
  /** All nodes, running or not: the list itself, which changes here. */
  readonly members: TestNode[];
  readonly slotMoveOwner: SlotMoveOwner;
  readonly zones: readonly string[];
  /** The default release of new nodes. */
  readonly version: RedisVersion;
  /** Calls the user's function of mapAddresses() for a new node. */
  assignAddress(node: TestNode): void;
  assertRunning(): void;
  /** Resolves when the move before this one has come to its end for all nodes. */
  untilCalm(): Promise<void>;
  createInstance(plan: NodePlan): Promise<Instance>;
  addNode(instance: Instance): TestNode;
  waitFor(
    condition: 'ok' | (() => boolean | Promise<boolean>),
    options?: { readonly what: string },
  ): Promise<number>;
  /** Makes a replica the master of its shard. */
  failover(replica: TestNode): Promise<unknown>;
}

export class ClusterMembers {
  readonly #owner: MembersOwner;
  readonly #membershipOwner: MembershipOwner;
  #firstMembers: readonly FirstMember[] = [];

  constructor(owner: MembersOwner) {
    this.#owner = owner;
    this.#membershipOwner = {
      pump: owner.pump,
      nodes: owner.members,
      waitUntil: (condition, what) => owner.waitFor(condition, { what }),
    };
  }

  async addNode(options: AddNodeOptions = {}): Promise<TestNode> {
    const call = 'addNode()';
    await this.#owner.untilCalm();
    const { replicaOf, zone } = options;
    const version = readVersion(options.version) ?? this.#owner.version;
    const master = replicaOf === undefined ? null : checkMaster(call, 'replicaOf', replicaOf);
    const instance = await this.#owner.createInstance(
      planNewNode({ version, master, zone }, this.#owner.zones, this.#owner.members),
    );
    this.#owner.assertRunning();
    const node = this.#owner.addNode(instance);
    try {
      this.#owner.pump.input(() => instance.start());
      if (node.zone !== zone && zone)
        invalid(call, 'zone conflicts with availability-zone in config. Use the option zones instead.');
      if (instance.settled !== undefined) await instance.settled();
      this.#owner.assignAddress(node);
    } catch (error) {
      await node.kill();
      await instance.ports.close();
      this.drop(instance);
      if (error instanceof ConfigError)
        invalid(call, `release ${version} does not start with this cluster's config: ${error.message}`);
      throw error;
    }
    await join(this.#membershipOwner, node, master);
    return node;
  }

  async removeNode(node: TestNode): Promise<void> {
    const call = 'removeNode()';
    await this.#owner.untilCalm();
    const others = this.#running('master').filter((master) => master !== node && master.state === 'running');
    const slots = slotsOf(node);
    if (slots.length > 0) {
      if (others.length === 0)
        invalid(call, `${node.name} is the last running master. Add another master to take its slots.`);
      if (node.state !== 'running')
        invalid(call, `${node.name} is ${node.state} and has ${slots.length} slots; failover() first`);
      const share = slots.length / others.length;
      await moveSlots(
        this.#owner.slotMoveOwner,
        slots.map((slot, index) => ({
          slot,
          from: node,
          to: others[Math.floor(index / share)] as TestNode,
        })),
      );
    }
    // A stopped node's slots are known only from the views of running ones.
    if (!this.#owner.members.some(({ isRunning }) => isRunning))
      invalid(call, 'no node is running; restart() one first');
    const heir = others.toSorted((one, other) => one.replicas.length - other.replicas.length)[0] ?? null;
    await leave(this.#membershipOwner, node, node.role === 'master' || slots.length > 0 ? heir : null);
    await node.kill();
    this.#owner.members.splice(this.#owner.members.indexOf(node), 1);
  }

  async reshard(options: ReshardOptions): Promise<{ readonly moved: number }> {
    const call = 'reshard()';
    await this.#owner.untilCalm();
    const to = checkMaster(call, 'to', options.to);
    const from =
      options.from === undefined
        ? this.#running('master').filter((master) => master !== to)
        : [...new Set(listOf(options.from))].map((node) => checkMaster(call, 'from', node));
    if (from.includes(to)) invalid(call, `from and to are both ${to.name}`);
    const available = from.reduce((sum, node) => sum + slotsOf(node).length, 0);
    const { slots } = options;
    if (slots > available)
      invalid(
        call,
        `slots must be a whole number from 1 to ${available}, which is all they have; got ${show(slots)}`,
      );
    const moves = planReshard(from, to, slots);
    await moveSlots(this.#owner.slotMoveOwner, moves);
    return { moved: moves.length };
  }

  async rebalance(options: RebalanceOptions = {}): Promise<{ readonly moved: number }> {
    const call = 'rebalance()';
    await this.#owner.untilCalm();
    const { weights = new Map<TestNode, number>(), threshold = 2 } = options;
    for (const node of weights.keys()) {
      checkMaster(call, 'weights', node);
    }
    const weightOf = (node: TestNode): number => weights.get(node) ?? 1;
    const masters = this.#running('master').filter(({ state }) => state === 'running');
    if (masters.every((node) => weightOf(node) === 0))
      invalid(call, 'at least one master needs a weight above 0');
    const moves = planRebalance(masters, weightOf, threshold);
    await moveSlots(this.#owner.slotMoveOwner, moves);
    return { moved: moves.length };
  }

  async rollingReplace(
    options: { readonly onStep?: (step: Replacement) => void | Promise<void> } = {},
  ): Promise<readonly Replacement[]> {
    const call = 'rollingReplace()';
    await this.#owner.untilCalm();
    const { onStep } = options;
    const problem = readinessProblem(this.#owner.members);
    if (problem !== null) invalid(call, `the cluster must be ok: ${problem}`);
    const steps: Replacement[] = [];
    for (const replaced of [...this.#running('replica'), ...this.#running('master')]) {
      const master = replaced.role === 'master' ? replaced : replaced.master;
      const by = await this.addNode({
        ...(master !== null && { replicaOf: master }),
        ...(replaced.zone !== null && hasZones(this.#owner.version) && { zone: replaced.zone }),
      });
      if (master === replaced) await this.#owner.failover(by);
      await this.#owner.waitFor('ok');
      await this.removeNode(replaced);
      await this.#owner.waitFor('ok');
      steps.push({ replaced, by });
      await onStep?.({ replaced, by });
    }
    return steps;
  }

  /** The other nodes have forgotten it. */
  drop(instance: Instance): void {
    const index = this.#owner.members.findIndex((node) => node.instance === instance);
    if (index >= 0) this.#owner.members.splice(index, 1);
  }

  /** Takes down who is there, for restore(). */
  remember(): void {
    this.#firstMembers = this.#owner.members.map((node) => ({ node, instance: node.instance }));
  }

  /** Nodes that came later end; those that left are back, not running; each is where it was. */
  async restore(): Promise<void> {
    const first = new Set(this.#firstMembers.map(({ node }) => node));
    for (const node of this.#owner.members) if (!first.has(node)) await node.kill();
    for (const { node, instance } of this.#firstMembers) {
      if (node.instance === instance) continue;
      await node.kill();
      node.moveTo(instance);
    }
    this.#owner.members.splice(0, this.#owner.members.length, ...first);
  }

  #running(role: 'master' | 'replica'): TestNode[] {
    return this.#owner.members.filter((node) => node.isRunning && node.role === role);
  }
}
