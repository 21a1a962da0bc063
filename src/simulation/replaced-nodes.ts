/**
 * Nodes that lost their nodes.conf, as when a machine gets a new disk: each comes back with another id and knows nobody, while
 * the others wait for the one that it was. What an operator does about it in the end, by the commands that the manual gives him.
 */
import { slotsIn } from '../cluster/slots/slot-bitmap.js';
import type { TestNode } from '../testkit/nodes/test-node.js';
import type { Random } from '../time/random.js';
import type { Ask } from './ask.js';
import type { Problem } from './invariants/convergence.js';
import { stateOf, type Watched } from './invariants/invariant.js';
import { pick } from './pick.js';

/** Lets time pass until nothing is wrong any more, or reports what still is. */
type Until = (problem: () => Problem) => Promise<void>;

/** Attempts at a failover that may fail: votes get lost to other elections. */
const MOST_ATTEMPTS = 4;
const ATTEMPT_MS = 6000;

export class ReplacedNodes {
  readonly #watched: Watched;
  readonly #random: Random;

  constructor(watched: Watched, random: Random) {
    this.#watched = watched;
    this.#random = random;
  }

  /** Most masters have to stay who they are: the others could not elect anybody. */
  get mayBeMore(): boolean {
    const masters = this.#watched.cluster.nodes.filter((node) => node.slots.length > 0);
    return this.#watched.formerIds.size < Math.floor((masters.length - 1) / 2);
  }

  async replace(node: TestNode, data: 'kept' | 'lost'): Promise<void> {
    this.#watched.formerIds.set(node.id, node);
    await node.restart({ nodesConf: 'lost', data });
  }

  /** All nodes are there again: they take the new ones in, and their slots go to who has the data, or else to the new ones. */
  async repair(ask: Ask, until: Until, advance: (ms: number) => Promise<void>): Promise<void> {
    const { formerIds, cluster } = this.#watched;
    if (formerIds.size === 0) return;
    const newcomers = [...new Set(formerIds.values())];
    const members = cluster.nodes.filter((node) => !newcomers.includes(node));
    await until(() => this.#formerProblem(members));
    const host = pick(members, this.#random);
    // While the host loads it refuses MEET; a newcomer answers too late, and then only it knows the others (clusterCron of cluster.c).
    while (cluster.nodes.some(({ process }) => process.node.loading)) await advance(ATTEMPT_MS);
    for (const newcomer of newcomers)
      await ask(host, ['CLUSTER', 'MEET', newcomer.host, String(newcomer.port), String(newcomer.busPort)]);
    await until(() => acquaintanceProblem(cluster.nodes));
    for (const [id, newcomer] of formerIds) {
      const heir = await this.#promote(this.#replicasOf(id), ask, advance);
      const successor = heir ?? this.#masterOf(newcomer);
      // They cannot forget their master.
      for (const replica of this.#replicasOf(id)) await ask(replica, ['CLUSTER', 'REPLICATE', successor.id]);
      const ranges = stateOf(host).nodes.get(id)?.slots.ranges ?? [];
      for (const node of cluster.nodes) {
        const former = stateOf(node).nodes.get(id);
        if (former === undefined) continue;
        // Not all have heard of the slots that it got last.
        this.#watched.abandonedSlots.add(former.slots.snapshot());
        await ask(node, ['CLUSTER', 'FORGET', id]);
      }
      const free = [...slotsIn(ranges)].filter((slot) => stateOf(successor).slots.ownerOf(slot) === null);
      if (free.length > 0) await ask(successor, ['CLUSTER', 'ADDSLOTS', ...free.map(String)]);
    }
    await advance(ATTEMPT_MS);
    for (const newcomer of newcomers) await this.#employ(newcomer, ask);
    formerIds.clear();
  }

  /**
   * L10: nobody takes the node that is there now for the one that was: whoever asked it has been answered by another id
   * (clusterProcessPacket of cluster.c, «PONG contains mismatching sender ID»).
   */
  #formerProblem(members: readonly TestNode[]): Problem {
    for (const member of members) {
      for (const [id, newcomer] of this.#watched.formerIds) {
        if (stateOf(member).nodes.get(id)?.port)
          return { invariant: 'L10', text: `${member.name} still mistakes ${newcomer.name} for ${id}` };
      }
    }
    return null;
  }

  /** One that had the same keys may have taken its slots, and it follows that one then (clusterUpdateSlotsConfigWith of cluster.c). */
  #masterOf(newcomer: TestNode): TestNode {
    const master = stateOf(newcomer).myself.replicaOf;
    return this.#watched.cluster.nodes.find(({ id }) => id === master?.id) ?? newcomer;
  }

  #replicasOf(id: string): TestNode[] {
    return this.#watched.cluster.nodes.filter((node) => stateOf(node).myself.replicaOf?.id === id);
  }

  /** A replica of the node that was becomes a master, with what it has. One that took its master for a replica cannot (clusterHandleSlaveFailover). */
  async #promote(
    replicas: readonly TestNode[],
    ask: Ask,
    advance: (ms: number) => Promise<void>,
  ): Promise<TestNode | null> {
    for (const replica of replicas) {
      for (let attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
        if (stateOf(replica).myself.isMaster) return replica;
        await ask(replica, ['CLUSTER', 'FAILOVER', 'FORCE']);
        await advance(ATTEMPT_MS);
      }
      if (stateOf(replica).myself.isMaster) return replica;
    }
    return null;
  }

  /** A new node without slots becomes a replica where there are the fewest. */
  async #employ(newcomer: TestNode, ask: Ask): Promise<void> {
    const { myself } = stateOf(newcomer);
    if (myself.isReplica || myself.slots.count > 0) return;
    const masters = this.#watched.cluster.nodes.filter((node) => node.slots.length > 0);
    const neediest = masters.reduce((one, other) =>
      other.replicas.length < one.replicas.length ? other : one,
    );
    await ask(newcomer, ['FLUSHALL']);
    await ask(newcomer, ['CLUSTER', 'REPLICATE', neediest.id]);
  }
}

/** Everybody knows everybody. */
function acquaintanceProblem(nodes: readonly TestNode[]): Problem {
  for (const node of nodes) {
    const stranger = nodes.find(({ id }) => stateOf(node).nodes.get(id)?.inHandshake !== false);
    if (stranger !== undefined) return { invariant: 'L1', text: `${node.name} has not met ${stranger.name}` };
  }
  return null;
}
