/**
 * How reset() treats built-in nodes. It does not clear them: it discards them and starts new ones from the original disks, so no state
 * can be forgotten. Only nodes that did nothing but serve data take a shortcut (node/lifecycle/checkpoint.ts).
 */

import { ResetCheckpoint } from '../../../server/node/lifecycle/checkpoint.js';
import type { ResetBaseline } from '../../backends/backend.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';
import type { DeploymentTime } from '../time/time.js';

type KitSubset = DeploymentState & {
  readonly time: DeploymentTime;
  readonly clients: { readonly reconnecting: { onTopologyChange(): void }; forgetWrites(): void };
};

interface NodeBaseline {
  readonly node: TestNode;
  readonly position: string;
}

export class BuiltInBaseline implements ResetBaseline {
  readonly #kit: KitSubset;
  readonly #nodes: readonly NodeBaseline[];
  #checkpoints: readonly (readonly [TestNode, ResetCheckpoint])[] = [];
  /**
   * The number of logged events at the last checkpoint. After any further event, such as a fault or a
   * restart, reset() has to replace the nodes.
   */
  #eventCount = 0;

  /** Records the state that reset() returns to. Every node has to be running. */
  constructor(kit: KitSubset) {
    this.#kit = kit;
    this.#nodes = kit.members.map((node) => ({ node, position: positionOf(node) }));
    this.#takeCheckpoints();
  }

  async restore(): Promise<void> {
    const { clockController, log } = this.#kit;
    // Commands in flight belong to the previous test, so they run before the reset.
    if (this.#nodes.some(({ node }) => node.connectionCount > 0)) await this.#kit.time.settle();
    this.#kit.assertRunning();
    if (log.total === this.#eventCount && this.#checkpoints.every(([, { canRewind }]) => canRewind)) {
      clockController.input(() => {
        for (const [{ process }, checkpoint] of this.#checkpoints) process.deliver(() => checkpoint.rewind());
      });
      return;
    }
    await this.#replaceNodes();
    this.#takeCheckpoints();
  }

  async #replaceNodes(): Promise<void> {
    const { clockController, members: nodes, topology } = this.#kit;
    const hasSameTopology = this.#nodes.every(
      ({ node, position }) => node.process.isRunning && positionOf(node) === position,
    );
    // The event log does not show every change, such as that of CLUSTER DELSLOTS.
    if (!hasSameTopology) this.#kit.clients.reconnecting.onTopologyChange();
    // After a topology change, a closed connection is what makes a client refresh its slot map.
    const keepsClients = hasSameTopology && this.#nodes.every(({ node }) => isServing(node));
    this.#kit.clients.forgetWrites();
    clockController.input(() => {
      for (const { process } of nodes) process.discard(keepsClients);
    });
    // Open the ports before the start only if no client stays connected. Connected clients could otherwise
    // send commands during the await, while no node is running.
    if (!keepsClients) await Promise.all(nodes.map(({ ports }) => ports.reopen()));
    this.#kit.assertRunning();
    await topology.start();
    await Promise.all(nodes.map(({ ports }) => ports.reopen()));
  }

  #takeCheckpoints(): void {
    this.#checkpoints = this.#nodes.map(({ node }) => [node, new ResetCheckpoint(node.process.node)]);
    this.#eventCount = this.#kit.log.total;
  }
}

function isServing({ process }: TestNode): boolean {
  if (!process.isRunning || !process.hasTrueClock) return false;
  const { halted, loading, isInScript } = process.node;
  return !(halted || loading || isInScript);
}

/** What clients may have cached about the node: its role, slots and address, and how many others it knows. */
function positionOf({ process }: TestNode): string {
  const { cluster, replication } = process.node;
  if (cluster === null) return String(replication.masterAddress()?.port);
  const { myself, nodes } = cluster.state;
  const { id, ip, port, replicaOf, slots } = myself;
  return [id, ip, port, replicaOf?.id, nodes.size, ...slots.ranges].join(' ');
}
