/** The handle's flush(), reset() and stop(). */

import type { Backend, Baseline, BaselineHost } from '../../backends/backend.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { EventLog } from '../events/event-log.js';
import { CommandClient } from '../nodes/command-client.js';
import type { RunningState } from '../nodes/running-state.js';
import type { TestNode } from '../nodes/test-node.js';
import { awaitReply } from '../time/await-reply.js';
import type { Topology } from '../topology.js';
import { BuiltInBaseline } from './baseline.js';

/** What the life of a cluster needs of it. */
export interface LifeOwner {
  readonly pump: RealTimePump;
  readonly running: RunningState;
  readonly backend: Backend;
  readonly log: EventLog;
  readonly topology: Topology;
  readonly nodes: readonly TestNode[];
  settle(): Promise<void>;
  endWaits(): void;
  endFaults(): void;
  /** Forgets events, counters and lost writes; the timeline begins. */
  forgetThePast(): void;
}

export class Lifecycle {
  readonly #owner: LifeOwner;
  #stopping: Promise<void> | null = null;
  #resetting: Promise<void> | null = null;
  #baseline: Baseline | null = null;
  readonly #endings: (() => Promise<void>)[] = [];

  constructor(owner: LifeOwner) {
    this.#owner = owner;
  }

  /** Records what reset() returns to. Called when the cluster is ready. */
  async rememberBaseline(): Promise<void> {
    const { backend, topology, running, nodes } = this.#owner;
    const host: BaselineHost<TestNode> = {
      nodes,
      assertRunning: () => running.assertRunning(),
      settle: () => this.#owner.settle(),
      untilReady: () => topology.untilReady(),
      startNodes: async () => {
        await Promise.all(nodes.map((node) => node.ports.reopen()));
        running.assertRunning();
        await topology.start();
      },
    };
    topology.remember();
    this.#baseline = (await backend.captureBaseline?.(host)) ?? new BuiltInBaseline(this.#owner);
  }

  /** Calls that overlap share one reset. */
  reset(): Promise<void> {
    this.#resetting ??= this.#reset().finally(() => {
      this.#resetting = null;
    });
    return this.#resetting;
  }

  async #reset(): Promise<void> {
    const baseline = this.#baseline;
    if (baseline === null) return;
    this.#owner.endFaults();
    if (this.#owner.backend.capabilities.has('start-nodes')) await this.#owner.topology.restore();
    for (const node of this.#owner.nodes) {
      if (node.state === 'paused') node.resume();
      node.forgetConnection();
    }
    await this.#owner.backend.retainOnly?.(this.#owner.nodes.map(({ instance }) => instance));
    await baseline.restore();
    this.#owner.forgetThePast();
  }

  async flush(): Promise<void> {
    const masters = this.#owner.nodes.filter(({ isRunning, role }) => isRunning && role === 'master');
    for (const { name, state } of masters) {
      if (state === 'paused')
        throw new RedisTestClusterError('COMMAND_FAILED', `flush(): ${name} is paused; resume() it first`);
    }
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

  /** On a connection of its own: that of command() may be in the middle of something. */
  async #flush(node: TestNode): Promise<void> {
    const client = new CommandClient(node.instance, this.#owner.pump, { isOperator: true });
    try {
      await awaitReply(node.instance, this.#owner.pump, client.run(['FLUSHALL']));
    } finally {
      client.close();
    }
  }

  async #stop(): Promise<void> {
    this.#owner.running.end();
    this.#owner.endWaits();
    await Promise.all([this.#owner.backend.close(), ...this.#endings.map((end) => end())]);
  }
}
