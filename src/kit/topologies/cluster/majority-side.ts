/** Which nodes a network partition has cut off from the majority of the masters. */

import type { ClusterState } from '../../../server/cluster/cluster-state.js';
import type { Kit } from '../../components/kit.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { NodeSubset } from './obstacles.js';

type KitSubset = Pick<Kit, 'links'> & { readonly members: readonly TestNode[] };

const NO_NODES: ReadonlySet<TestNode> = new Set();

export function hasSlots(view: ClusterState, { id }: TestNode): boolean {
  return (view.nodes.get(id)?.slots.count ?? 0) > 0;
}

/** The running masters that partitions keep from a majority of the masters, and the nodes on their side. */
export function cutOffNodes({ members, links }: KitSubset): ReadonlySet<TestNode> {
  if (!links.isCutting) return NO_NODES;
  const running = members.filter(({ state }) => state === 'running');
  const byName = new Map(members.map((node) => [node.name, node]));
  const shards = running[0]?.backendNode.node.cluster?.state.nodes.list.filter(
    ({ slots }) => slots.count > 0,
  );
  const size = shards?.length ?? 0;
  const minority = running.filter((node) => {
    const view = node.backendNode.node.cluster?.state;
    if (view === undefined) return false;
    // A cluster's only master is always a majority, so it counts as cut off only if it is isolated.
    if (size === 1 && view.myself.slots.count > 0) return links.isolates('bus', node);
    const separated = [...links.separatedFrom('bus', node)].flatMap((name) => byName.get(name) ?? []);
    const missing = separated.filter((other) => hasSlots(view, other)).length;
    return missing > 0 && size - missing <= size / 2;
  });
  const masters = minority.filter(({ role }) => role === 'master');
  return new Set(minority.filter((node) => masters.some((master) => !links.separates('bus', master, node))));
}

/** Caches the members that are not cut off, because finding them can take a step for each pair of nodes. */
export class MajoritySide implements NodeSubset {
  readonly #kit: Kit;
  #nodes: readonly TestNode[] = [];
  /** The values that the cached nodes depend on, in the order in which #updateInputs() reads them. */
  readonly #inputs: unknown[] = [];

  constructor(kit: Kit) {
    this.#kit = kit;
  }

  /** The members without those of cutOffNodes(). */
  get nodes(): readonly TestNode[] {
    const { members, links, backend } = this.#kit;
    if (!links.isCutting) return members;
    // Always recompute for real servers. Only built-in nodes count the changes to their cluster state, and
    // the cache needs that count to know when it is outdated.
    if (backend.kind !== 'built-in' || this.#updateInputs()) {
      const cutOff = cutOffNodes(this.#kit);
      this.#nodes = members.filter((node) => !cutOff.has(node));
    }
    return this.#nodes;
  }

  has(one: TestNode, other = one): boolean {
    const { nodes } = this;
    return nodes.includes(one) && nodes.includes(other);
  }

  /** @returns whether the faults, the members or their views have changed since the last call. */
  #updateInputs(): boolean {
    const { members, network } = this.#kit;
    const inputs = this.#inputs;
    let count = 0;
    let hasChanged = false;
    const note = (value: unknown): void => {
      hasChanged ||= inputs[count] !== value;
      inputs[count++] = value;
    };
    note(network.changes);
    note(members.length);
    for (const { backendNode } of members) {
      const { state } = backendNode;
      const view = state === 'running' ? backendNode.node.cluster?.state : undefined;
      note(view ?? backendNode);
      note(view === undefined ? state : view.nodes.changes + view.slots.changes);
      note(view?.myself.isMaster);
    }
    inputs.length = count;
    return hasChanged;
  }
}
