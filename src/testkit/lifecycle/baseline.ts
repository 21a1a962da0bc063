/** What a cluster was when it was ready, and how it differs from that now: what reset() goes back to. */

import type { Baseline, BaselineHost } from '../../backends/backend.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { DiskSnapshot } from '../../network/memory-storage.js';
import type { ByteString } from '../../resp/byte-string.js';
import { CommandClient } from '../nodes/command-client.js';
import type { TestNode } from '../nodes/test-node.js';

interface NodeBaseline {
  readonly node: TestNode;
  readonly files: DiskSnapshot;
  readonly view: string;
  readonly users: string;
  /** The value that a directive had. */
  readonly directive: (name: ByteString) => ByteString | undefined;
}

export class BuiltInBaseline implements Baseline {
  readonly #nodes: readonly NodeBaseline[];
  readonly #host: BaselineHost<TestNode>;
  readonly #pump: RealTimePump;

  /** Takes down how all nodes are now; every one has to run. */
  constructor(host: BaselineHost<TestNode>, pump: RealTimePump) {
    const { nodes } = host;
    this.#host = host;
    this.#pump = pump;
    let lastView = '';
    this.#nodes = nodes.map((node, index) => {
      // Nodes that agree keep one text between them: a thousand of them would have a hundred megabytes of it.
      const before = nodes[index - 1];
      if (before === undefined || !seesTheSame(node, before)) lastView = viewOf(node);
      return {
        node,
        files: node.disk.snapshot(),
        view: lastView,
        users: usersOf(node),
        directive: node.process.node.config.remember(),
      };
    });
  }

  async restore(): Promise<void> {
    this.#pump.input(() => this.#restoreSettings());
    if (await this.#resetRunning()) return;
    await Promise.all(this.#nodes.map(({ node }) => node.kill()));
    for (const { node, files } of this.#nodes) {
      node.process.restoreClock();
      node.disk.restore(files);
    }
    await this.#host.startNodes();
  }

  /** @returns false when that does not make it as it was. */
  async #resetRunning(): Promise<boolean> {
    if (!this.#hasSameTopology() || !this.#host.nodes.every(({ process }) => process.hasTrueClock))
      return false;
    try {
      await Promise.all(this.#host.nodes.map((node) => this.#clear(node)));
      await this.#host.untilReady();
    } catch (error) {
      this.#host.assertRunning();
      if (error instanceof RedisTestClusterError) return false;
      throw error;
    }
    // What was under way may have gone on.
    return this.#hasSameTopology();
  }

  async #clear(node: TestNode): Promise<void> {
    const pump = this.#pump;
    pump.input(() => node.process.node.pause.unpause('client-command'));
    const client = new CommandClient(node.process, pump, { isOperator: true });
    try {
      if (node.role === 'master') {
        await client.run(['FLUSHALL']);
        if (node.process.node.commands.get('function') !== undefined) await client.run(['FUNCTION', 'FLUSH']);
      }
      await client.run(['SCRIPT', 'FLUSH']);
      await client.run(['SLOWLOG', 'RESET']);
    } finally {
      client.close();
    }
  }

  /** True when only data and settings can have changed: every node runs, and has its role, its slots, its epochs and its users. */
  #hasSameTopology(): boolean {
    return this.#nodes.every(
      ({ node, view, users }) => node.isRunning && viewOf(node) === view && usersOf(node) === users,
    );
  }

  /** What CONFIG SET changed on nodes that run is set back; files that BGSAVE left are gone. */
  #restoreSettings(): void {
    for (const { node, directive, files } of this.#nodes) {
      if (!node.isRunning) continue;
      for (const file of node.disk.files) {
        if (file.endsWith('.rdb') && !files.has(file)) node.disk.erase(file);
      }
      const { config } = node.process.node;
      for (const [name, value] of config.get(['*'])) {
        const before = directive(name);
        if (before !== undefined && before !== value) config.set([[name, before]]);
      }
    }
  }
}

/** What a node knows of the cluster, as text: roles, slots, epochs, addresses of all. */
function viewOf(node: TestNode): string {
  const state = node.process.node.cluster?.state;
  if (state === undefined) return '';
  const lines = state.nodes.list.map((seen) => lineOf(seen)).sort();
  const moving = [...state.slots.migratingTo, ...state.slots.importingFrom].map(([slot]) => slot);
  return [state.currentEpoch, ...lines, ...moving].join('\n');
}

/** True when viewOf() gives the same for both; false may mean that it takes a closer look. */
function seesTheSame(node: TestNode, other: TestNode): boolean {
  const one = node.process.node.cluster?.state;
  const two = other.process.node.cluster?.state;
  if (one === undefined || two === undefined) return one === two;
  const hasOpenSlots = [one, two].some(({ slots }) => slots.migratingTo.size + slots.importingFrom.size > 0);
  if (hasOpenSlots || one.currentEpoch !== two.currentEpoch || one.nodes.size !== two.nodes.size)
    return false;
  return one.nodes.list.every((seen) => {
    const same = two.nodes.counterpart(seen);
    return (
      same !== undefined &&
      (same.description === seen.description ||
        (same.ip === seen.ip && same.port === seen.port && same.busPort === seen.busPort)) &&
      same.isReplica === seen.isReplica &&
      same.replicaOf?.id === seen.replicaOf?.id &&
      same.configEpoch === seen.configEpoch &&
      (same.slots === seen.slots || same.slots.snapshot().equals(seen.slots.snapshot()))
    );
  });
}

function lineOf(seen: ClusterNode): string {
  const role = seen.isReplica ? `replica of ${seen.replicaOf?.id}` : 'master';
  return `${seen.id} ${seen.ip}:${seen.port}@${seen.busPort} ${role} ${seen.configEpoch} ${seen.slots.ranges.join(' ')}`;
}

/** Its users with their rules. */
function usersOf(node: TestNode): string {
  const { acl } = node.process.node;
  return acl.users.map((user) => acl.describe(user)).join('\n');
}
