/** While explore() runs, the nodes of its present run take the place of one deployment of the file. */
import type { Deployment } from '../index.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';

/** Finds the corresponding node in a deployment, by its role or its index. */
type NodeLookup = (handle: Deployment) => TestNode | undefined;

export class ExploreNodeOverrides {
  /** Null: there is no run at the moment, and connections are refused. */
  handle: Deployment | null = null;
  #replaced: Deployment | null = null;
  /** Clients learn real ports from CLUSTER SLOTS, from a Sentinel or from a handle, and keep them beyond the run. */
  readonly #ports = new Map<number, { readonly own: Deployment; readonly findNode: NodeLookup }>();

  replace(own: Deployment, handle: Deployment | null): void {
    this.#replaced = own;
    this.handle = handle;
    const { members, topology } = (handle ?? own).kit;
    for (const node of members) this.#ports.set(node.port, { own, findNode: lookupOf(handle ?? own, node) });
    if (topology.kind === 'standalone' && topology.endpoint !== null)
      this.#ports.set(topology.endpoint.port, { own, findNode: primaryOf });
  }

  restore(): void {
    this.#replaced = null;
    this.handle = null;
  }

  /** Where an address leads that would lead to this node. Such addresses follow the roles. */
  inPlaceOf(node: TestNode): TestNode | 'refused' {
    const own = this.#replaced;
    if (own === null || !own.kit.members.includes(node)) return node;
    const findNode = node === primaryOf(own) ? primaryOf : lookupOf(own, node);
    return (this.handle && findNode(this.handle)) ?? 'refused';
  }

  /** @param isListening whether something in this process has the port now. @returns undefined if it is to be left alone. */
  atPort(port: number, isListening: boolean): TestNode | 'refused' | undefined {
    const known = this.#ports.get(port);
    if (known === undefined) return undefined;
    const { own, findNode } = known;
    if (own !== this.#replaced) return isListening ? undefined : findNode(own);
    const isOwn =
      own.kit.members.some((node) => node.port === port) || own.kit.topology.endpoint?.port === port;
    if (!isOwn && (isListening || this.handle?.kit.members.some((node) => node.port === port)))
      return undefined;
    return (this.handle && findNode(this.handle)) ?? 'refused';
  }
}

function primaryOf({ kit }: Deployment): TestNode | undefined {
  return kit.topology.endpoint?.primary;
}

function lookupOf(handle: Deployment, node: TestNode): NodeLookup {
  const isData = handle.nodes.includes(node);
  const peersIn = ({ nodes, kit }: Deployment): readonly TestNode[] =>
    kit.members.filter((member) => nodes.includes(member) === isData);
  const index = peersIn(handle).indexOf(node);
  return (other) => {
    const peers = peersIn(other);
    return peers[index % peers.length];
  };
}
