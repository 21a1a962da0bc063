/** The nodes of a cluster come and go, and slots are shared out anew. */

import type { Instance, NodePlan } from '../../backends/backend.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import { isRedisVersion, REDIS_VERSIONS, type RedisVersion } from '../../releases/releases.js';
import { checkOptions, invalid, listOf, type OneOrMore, show } from '../../testkit/faults/message-filter.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import { join, leave, type MembershipOwner } from './moves/membership.js';
import { checkMaster, checkNode } from './moves/node-commands.js';
import { moveSlots, planRebalance, planReshard, slotsOf } from './moves/resharding.js';
import type { SlotMoveOwner } from './moves/slot-move.js';
import { readinessProblem } from './readiness.js';

export interface ReshardOptions {
  /** Who gives: in proportion to what each has. Default: all other masters. */
  readonly from?: OneOrMore<TestNode>;
  /** The master that gets them. */
  readonly to: TestNode;
  /** How many slots move. */
  readonly slots: number;
}

export interface RebalanceOptions {
  /**
   * Weight of a master, default 1; 0 = it gives all its slots away.
   * @example
   * await cluster.rebalance({ weights: new Map([[cluster.masters[0], 0]]) });
   */
  readonly weights?: ReadonlyMap<TestNode, number>;
  /** In percent: nothing moves when no master is further from its share. Default 2, as in redis-cli. */
  readonly threshold?: number;
}

export interface RollingReplaceOptions {
  /**
   * Called after each node that was replaced; the next one waits for it.
   * @example
   * await cluster.rollingReplace({ onStep: async () => void (await redis.incr('counter')) });
   */
  readonly onStep?: (step: Replacement) => void | Promise<void>;
}

/** One node that took the place of another. */
export interface Replacement {
  readonly replaced: TestNode;
  readonly by: TestNode;
}

/** What a node was when the cluster was ready. */
interface FirstMember {
  readonly node: TestNode;
  readonly instance: Instance;
}

export interface AddNodeOptions {
  /** The master it is to follow. Default: it is a master without slots. */
  readonly replicaOf?: TestNode;
  /** The release it behaves as, for a cluster in the middle of an upgrade. Default: that of the cluster. */
  readonly version?: RedisVersion;
}

/** What those who let nodes come and go need of their cluster. */
export interface MembersOwner {
  readonly pump: RealTimePump;
  /** All nodes, running or not: the list itself, which changes here. */
  readonly members: TestNode[];
  readonly slotMoveOwner: SlotMoveOwner;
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
    checkOptions(call, options, ['replicaOf', 'version']);
    const { replicaOf, version } = options;
    if (version !== undefined && !isRedisVersion(version))
      invalid(call, `version must be one of ${REDIS_VERSIONS.join(', ')}, got ${show(version)}`);
    const master =
      replicaOf === undefined ? null : checkMaster(call, 'replicaOf', replicaOf, this.#owner.members);
    const instance = await this.#owner.createInstance({ version });
    this.#owner.assertRunning();
    const node = this.#owner.addNode(instance);
    this.#owner.pump.input(() => instance.start());
    await join(this.#membershipOwner, node, master);
    return node;
  }

  async removeNode(node: TestNode): Promise<void> {
    const call = 'removeNode()';
    await this.#owner.untilCalm();
    checkNode(call, 'its argument', node, this.#owner.members);
    const others = this.#running('master').filter((master) => master !== node && master.state === 'running');
    const slots = slotsOf(node);
    if (slots.length > 0) {
      if (others.length === 0)
        invalid(call, `${node.name} is the last running master; somebody has to take its slots`);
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
    const heir = others.toSorted((one, other) => one.replicas.length - other.replicas.length)[0] ?? null;
    await leave(this.#membershipOwner, node, node.role === 'master' || slots.length > 0 ? heir : null);
    await node.kill();
    this.#owner.members.splice(this.#owner.members.indexOf(node), 1);
  }

  async reshard(options: ReshardOptions): Promise<{ readonly moved: number }> {
    const call = 'reshard()';
    await this.#owner.untilCalm();
    checkOptions(call, options, ['from', 'to', 'slots']);
    const to = checkMaster(call, 'to', options.to, this.#owner.members);
    const from =
      options.from === undefined
        ? this.#running('master').filter((master) => master !== to)
        : listOf(options.from).map((node) => checkMaster(call, 'from', node, this.#owner.members));
    if (from.includes(to)) invalid(call, `from and to are both ${to.name}`);
    const available = from.reduce((sum, node) => sum + slotsOf(node).length, 0);
    const { slots } = options;
    if (!(Number.isInteger(slots) && slots >= 1 && slots <= available))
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
    checkOptions(call, options, ['weights', 'threshold']);
    const { weights = new Map<TestNode, number>(), threshold = 2 } = options;
    if (!(weights instanceof Map))
      invalid(call, `weights must be a Map from nodes to numbers, got ${show(weights)}`);
    for (const [node, weight] of weights as ReadonlyMap<TestNode, number>) {
      checkMaster(call, 'weights', node, this.#owner.members);
      if (!(Number.isFinite(weight) && weight >= 0))
        invalid(call, `the weight of ${node.name} must be a number from 0 on, got ${show(weight)}`);
    }
    if (!(Number.isFinite(threshold) && threshold >= 0))
      invalid(call, `threshold must be a percentage from 0 on, got ${show(threshold)}`);
    const weightOf = (node: TestNode): number => weights.get(node) ?? 1;
    const masters = this.#running('master').filter(({ state }) => state === 'running');
    if (masters.every((node) => weightOf(node) === 0)) invalid(call, 'some master needs a weight above 0');
    const moves = planRebalance(masters, weightOf, threshold);
    await moveSlots(this.#owner.slotMoveOwner, moves);
    return { moved: moves.length };
  }

  async rollingReplace(
    options: { readonly onStep?: (step: Replacement) => void | Promise<void> } = {},
  ): Promise<readonly Replacement[]> {
    const call = 'rollingReplace()';
    await this.#owner.untilCalm();
    checkOptions(call, options, ['onStep']);
    const { onStep } = options;
    if (onStep !== undefined && typeof onStep !== 'function')
      invalid(call, `onStep must be a function, got ${show(onStep)}`);
    const problem = readinessProblem(this.#owner.members);
    if (problem !== null) invalid(call, `the cluster must be ok: ${problem}`);
    const steps: Replacement[] = [];
    for (const replaced of [...this.#running('replica'), ...this.#running('master')]) {
      const master = replaced.role === 'master' ? replaced : replaced.master;
      const by = await this.addNode(master === null ? {} : { replicaOf: master });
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
