/** What becomes of a whole cluster: it is emptied, set back to its beginning, and stopped. */
import { RedisTestClusterError } from '../../base/error.js';
import type { TcpConnector } from '../../io/outside-connector.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { Network } from '../../network/network.js';
import { CommandClient } from '../nodes/command-client.js';
import { Baseline } from './baseline.js';

export { FORMATION_LIMIT_MS } from '../../topologies/cluster/formation-wait.js';

import type { NodePorts } from '../../io/node-ports.js';
import {
  announceReplicas,
  awaitListing,
  FORMATION_LIMIT_MS,
} from '../../topologies/cluster/formation-wait.js';
import type { RunningState } from '../nodes/running-state.js';
import type { TestNode } from '../nodes/test-node.js';

/** What the life of a cluster needs of it. */
export interface LifeOwner {
  readonly pump: RealTimePump;
  readonly running: RunningState;
  readonly connector: TcpConnector;
  /** Between the nodes. */
  readonly network: Network;
  /** Those that were ever opened. */
  readonly ports: readonly NodePorts[];
  readonly nodes: readonly TestNode[];
  settle(): Promise<void>;
  waitUntilOk(limitMs: number): Promise<unknown>;
  endWaits(): void;
  /** Takes down who is there, for restoreMembers(). */
  rememberMembers(): void;
  restoreMembers(): Promise<void>;
  endFaults(): void;
  /** Forgets events, counters and lost writes; the timeline begins. */
  forgetThePast(): void;
}

export class Lifecycle {
  readonly #owner: LifeOwner;
  #stopping: Promise<void> | null = null;
  #baseline: Baseline | null = null;
  readonly #endings: (() => Promise<void>)[] = [];

  constructor(owner: LifeOwner) {
    this.#owner = owner;
  }

  /** Takes down what reset() goes back to. Called when the cluster is ready. */
  rememberBaseline(): void {
    this.#baseline = new Baseline(this.#owner.nodes);
    this.#owner.rememberMembers();
  }

  async reset(): Promise<void> {
    this.#owner.running.assertUsable('reset()');
    const baseline = this.#baseline;
    if (baseline === null) return;
    this.#owner.endFaults();
    await this.#owner.restoreMembers();
    for (const node of this.#owner.nodes) {
      if (node.state === 'paused') node.resume();
      node.forgetConnection();
    }
    this.#owner.pump.input(() => baseline.restoreSettings());
    if (!(await this.#resetRunning(baseline))) await this.#startAnew(baseline);
    this.#owner.forgetThePast();
  }

  async flush(): Promise<void> {
    this.#owner.running.assertRunning('flush()');
    const masters = this.#owner.nodes.filter(({ isRunning, role }) => isRunning && role === 'master');
    await Promise.all(masters.map((node) => this.#flush(node)));
    await this.#owner.settle();
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  /** What ends with the cluster. */
  onStop(ending: () => Promise<void>): void {
    this.#endings.push(ending);
  }

  /** @returns false when that does not make it as it was. */
  async #resetRunning(baseline: Baseline): Promise<boolean> {
    if (!baseline.hasSameTopology() || !this.#owner.nodes.every(({ process }) => process.hasTrueClock))
      return false;
    try {
      await Promise.all(this.#owner.nodes.map((node) => this.#clear(node)));
      if (baseline.isFormed) await this.#owner.waitUntilOk(FORMATION_LIMIT_MS);
    } catch (error) {
      this.#owner.running.assertRunning();
      if (error instanceof RedisTestClusterError) return false;
      throw error;
    }
    // What was under way may have gone on.
    return baseline.hasSameTopology();
  }

  async #clear(node: TestNode): Promise<void> {
    const { pump } = this.#owner;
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

  async #startAnew(baseline: Baseline): Promise<void> {
    const { pump, nodes, running } = this.#owner;
    await Promise.all(nodes.map((node) => node.kill()));
    for (const { process } of nodes) process.restoreClock();
    baseline.restoreDisks();
    await Promise.all(nodes.map((node) => node.ports.reopen()));
    running.assertRunning();
    pump.input(() => {
      for (const node of nodes) node.process.start();
    });
    await announceReplicas(pump, nodes);
    if (baseline.isFormed) {
      await this.#owner.waitUntilOk(FORMATION_LIMIT_MS);
      await awaitListing(pump, nodes, FORMATION_LIMIT_MS);
    }
  }

  /** On a connection of its own: that of command() may be in the middle of something. */
  async #flush(node: TestNode): Promise<void> {
    if (node.state === 'paused')
      throw new RedisTestClusterError('COMMAND_FAILED', `${node.name} is paused; resume() it before flush()`);
    const client = new CommandClient(node.process, this.#owner.pump, { isOperator: true });
    try {
      await client.run(['FLUSHALL']);
    } finally {
      client.close();
    }
  }

  async #stop(): Promise<void> {
    const { running, pump, nodes, ports, connector, network } = this.#owner;
    running.end();
    this.#owner.endWaits();
    network.forgetConnections();
    for (const node of nodes) node.process.kill();
    pump.stop();
    await Promise.all(this.#endings.map((end) => end()));
    await connector.closeStreams();
    await Promise.all(ports.map((port) => port.giveBack()));
  }
}
