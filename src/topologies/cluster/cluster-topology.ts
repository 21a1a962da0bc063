/** Nodes that form a Redis Cluster: their roles and slots, their health, and the parts that change them. */

import type { Instance, NodePlan } from '../../backends/backend.js';
import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import type { SlotRanges } from '../../cluster/slots/slot-bitmap.js';
import { assertAble } from '../../protocol/refusals.js';
import type { Kit } from '../../testkit/kit.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import type { HealthCondition, Topology } from '../../testkit/topology.js';
import { FORMATION_LIMIT_MS } from '../../testkit/topology.js';
import { syncProblem } from '../replication.js';
import { startTogether } from './born-formed.js';
import { ClusterMembers } from './cluster-members.js';
import { ClusterMoves } from './cluster-moves.js';
import { stateOf } from './cluster-state-of.js';
import { ClusterViews } from './cluster-views.js';
import type { ClusterShape } from './form-cluster.js';
import { announceReplicas, awaitListing } from './formation-wait.js';
import { untilCalm } from './moves/calm.js';
import { convergenceProblem, everyReplicaIsListed, readinessProblem } from './readiness.js';

const PROBLEMS = { ok: readinessProblem, converged: convergenceProblem, 'in-sync': syncProblem };

export class ClusterTopology implements Topology {
  readonly kind = 'cluster';
  readonly endpoint = null;
  readonly moves: ClusterMoves;
  readonly members: ClusterMembers;
  readonly views: ClusterViews;
  readonly #kit: Kit;
  readonly #shape: Pick<ClusterShape, 'zones' | 'masters' | 'formed'>;

  constructor(kit: Kit, shape: Pick<ClusterShape, 'zones' | 'masters' | 'formed'>) {
    this.#kit = kit;
    this.#shape = shape;
    const { pump, time, backend, members: nodes } = kit;
    const { links, book } = kit.faults;
    const shared = {
      pump,
      nodes,
      links,
      assertRunning: () => kit.running.assertRunning(),
      waitFor: time.waitFor.bind(time),
      createInstance: async (plan: NodePlan): Promise<Instance> => {
        if ((plan.version ?? backend.version) !== backend.version)
          assertAble('addNode() of another release', backend, { needs: ['mixed-releases'] });
        const [instance] = await backend.createNodes(1, () => [plan]);
        return instance as Instance;
      },
      untilCalm: async (): Promise<void> => {
        // Real servers do not show what is in progress.
        if (!backend.capabilities.has('node-state')) return;
        await untilCalm({
          nodes,
          links,
          runUntil: (condition, limit) => time.runUntil(condition, { limit }),
        });
      },
    };
    this.moves = new ClusterMoves({
      ...shared,
      time,
      clients: kit.clients.faults,
      nodeForSlot: (slot) => kit.nodes.nodeForSlot(slot),
    });
    this.members = new ClusterMembers({
      ...shared,
      members: nodes,
      zones: shape.zones,
      version: backend.version,
      assignAddress: (node) => kit.addresses.assign(node),
      slotMoveOwner: this.moves.slotMoveOwner,
      addNode: (instance) => kit.addNode(instance),
      failover: (replica) => this.moves.failover(replica),
    });
    this.views = new ClusterViews({
      ...shared,
      book,
      isSecure: backend.identity !== null,
      deliverDue: () => time.advance(0),
    });
  }

  problem(condition: HealthCondition): string | null {
    return PROBLEMS[condition](this.#kit.members);
  }

  remember(): void {
    this.members.remember();
    this.#kit.addresses.remember();
  }

  restore(): Promise<void> {
    this.moves.onReset();
    return this.members.restore();
  }

  async start(): Promise<void> {
    const { pump, members, backend } = this.#kit;
    const announces = backend.kind === 'built-in' && this.#shape.formed;
    const processes = members.flatMap(({ instance }) => instance.builtIn ?? []);
    if (processes[0]?.options.born === undefined) this.#kit.startNodes();
    else startTogether(pump, processes, null);
    if (announces && !everyReplicaIsListed(members)) await announceReplicas(pump, members);
    await this.untilReady();
    if (announces) await awaitListing(pump, members, FORMATION_LIMIT_MS);
  }

  async untilReady(): Promise<void> {
    const { time } = this.#kit;
    await (this.#shape.formed ? time.waitFor('ok', { timeout: FORMATION_LIMIT_MS }) : time.settle());
  }

  idOf(node: TestNode): string {
    return stateOf(node)?.myself.id ?? node.instance.lastIdentity?.id ?? '';
  }

  isReplica(node: TestNode): boolean {
    return this.#viewOf(node)?.isReplica ?? node.instance.lastIdentity?.isReplica ?? false;
  }

  masterIdOf(node: TestNode): string | undefined {
    return this.#viewOf(node)?.replicaOf?.id;
  }

  slotsOf(node: TestNode): SlotRanges {
    const view = this.#viewOf(node);
    return view === null || view.isReplica ? [] : view.slots.ranges;
  }

  epochOfClaim(node: TestNode, slot: number): number | null {
    const myself = stateOf(node)?.myself;
    return myself?.slots.has(slot) === true ? myself.configEpoch : null;
  }

  ownerByHearsay(slot: number): TestNode | undefined {
    const { members } = this.#kit;
    for (const viewer of members) {
      const id = stateOf(viewer)?.slots.ownerOf(slot)?.id;
      const seen = id === undefined ? undefined : members.find((candidate) => candidate.id === id);
      if (seen !== undefined) return seen;
    }
    return undefined;
  }

  /** As the node sees itself, or, while it is stopped, as a healthy node sees it. */
  #viewOf(node: TestNode): ClusterNode | null {
    const own = stateOf(node);
    if (own !== null) return own.myself;
    const { id } = node;
    for (const other of this.#kit.members) {
      const state = stateOf(other);
      const seen = state?.nodes.get(id);
      if (seen !== undefined && state?.ok === true) return seen;
    }
    return null;
  }
}
