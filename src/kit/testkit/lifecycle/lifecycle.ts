/** The handle's flush(), reset() and stop(). */

import { uninterrupted } from '../../../api/calls/cancellation.js';
import { BY_RESET } from '../../../api/calls/cancelled-error.js';
import type { ResetOptions } from '../../../api/types/time.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { nextLoopTurn } from '../../../runtime/natives.js';
import { runningFakeTicks } from '../../../server/io/fake-timers.js';
import type { Baseline, BaselineHost } from '../../backends/backend.js';
import type { Core } from '../core.js';
import type { ActiveFaults } from '../faults/active-faults.js';
import { runOn } from '../nodes/operator.js';
import type { TestNode } from '../nodes/test-node.js';
import type { Time } from '../time/time.js';
import { BuiltInBaseline } from './baseline.js';
import { FormerPorts } from './former-ports.js';
import { awaitReleasedCommands, markScriptsLost, repairConnections } from './kept-clients.js';
import { Reconnects } from './reconnects.js';

type Parts = Core & {
  readonly time: Time;
  readonly faults: ActiveFaults;
  readonly hostnames: { remember(): void; clear(): void };
  clearHistory(rewinds: boolean): void;
};

/** Turns of the event loop in which a client reads the end of its socket, closes it and emits `close`. */
const CLOSE_TURNS = 3;

export class Lifecycle {
  readonly formerPorts: FormerPorts;
  readonly #kit: Parts;
  readonly #reconnects: Reconnects;
  #stopping: Promise<void> | null = null;
  #resetting: Promise<void> | null = null;
  /** Some call that shares the running reset has asked for `rewind`. */
  #rewinds = false;
  /** The same for `waitForClients`. */
  #waitsForClients = false;
  #resets = 0;
  #baseline: Baseline | null = null;
  readonly #afterUse: (() => void)[] = [];
  readonly #endings: (() => Promise<void>)[] = [];

  constructor(kit: Parts) {
    this.#kit = kit;
    this.formerPorts = new FormerPorts(kit);
    this.#reconnects = new Reconnects(kit);
  }

  /** Records what reset() returns to. Called when the cluster is ready. For built-in nodes it is done when the call returns. */
  async rememberBaseline(): Promise<void> {
    const { backend, topology, members: nodes } = this.#kit;
    const host: BaselineHost<TestNode> = {
      nodes,
      assertRunning: () => this.#kit.assertRunning(),
      settle: () => this.#kit.time.settle(),
      untilReady: () => topology.untilReady(),
      startNodes: async () => {
        await Promise.all(nodes.map((node) => node.ports.reopen()));
        this.#kit.assertRunning();
        await topology.start();
      },
    };
    topology.remember();
    this.#kit.hostnames.remember();
    this.#baseline =
      backend.captureBaseline === undefined
        ? new BuiltInBaseline(this.#kit)
        : await backend.captureBaseline(host);
  }

  /**
   * A number that changes from one test to the next; null while the file's own hooks run. Without our hooks, each reset() is taken
   * for the beginning of a test.
   */
  get testNumber(): number | null {
    const { owners, endedTests } = this.#kit.calls;
    const isInTest = owners.size > 0 || (endedTests === 0 && this.#resets > 0);
    return isInTest ? endedTests + this.#resets : null;
  }

  /** Calls that overlap share one reset. */
  reset({ rewind = false, cancel = false, waitForClients = false }: ResetOptions = {}): Promise<void> {
    if (cancel) this.#kit.calls.cancelAll(BY_RESET);
    this.#rewinds = rewind || (this.#rewinds && this.#resetting !== null);
    this.#waitsForClients = waitForClients || (this.#waitsForClients && this.#resetting !== null);
    this.#resetting ??= uninterrupted(() => this.#reset()).finally(() => {
      this.#resetting = null;
    });
    return this.#resetting;
  }

  async #reset(): Promise<void> {
    const baseline = this.#baseline;
    if (baseline === null) return;
    this.#resets++;
    // Their last steps may still change the nodes.
    const unwinding = this.#kit.calls.unwinding();
    if (unwinding !== null) await unwinding;
    this.#kit.faults.disposeAll();
    this.#kit.network.retransmitNow();
    if (this.#kit.backend.kind !== 'built-in') await awaitReleasedCommands(this.#kit);
    const forwardFormerPorts = this.formerPorts.beforeReset();
    this.#kit.hostnames.clear();
    if (this.#kit.backend.capabilities.has('start-nodes')) await this.#kit.topology.restore();
    for (const node of this.#kit.members) {
      node.resumeNow();
      node.forgetConnection();
    }
    await repairConnections(this.#kit);
    await this.#kit.backend.retainOnly?.(this.#kit.members.map(({ instance }) => instance));
    // Before the nodes load their files, whose keys may have expired by the later date. Starting can take time, so again after it.
    if (this.#rewinds) this.#kit.time.rewind();
    await baseline.restore(() => this.#reconnects.beforeDisconnect());
    await forwardFormerPorts();
    markScriptsLost(this.#kit);
    // Clients have then seen the invalidation of their caches, or the close of their connections.
    await this.#kit.time.settle();
    this.#kit.clearHistory(this.#rewinds);
    if (this.#waitsForClients && this.#reconnects.areExpected) {
      await this.#reconnects.wait();
      // Their handshakes, and the time that they took, are no part of the next test.
      this.#kit.clearHistory(this.#rewinds);
    }
    this.#reconnects.afterReset();
  }

  async flush(): Promise<void> {
    const { masters } = this.#kit.nodes;
    for (const { name, state } of masters) {
      if (state === 'paused')
        throw new RedisTestClusterError('COMMAND_FAILED', `flush(): ${name} is paused; resume() it first`);
    }
    const { network, backend } = this.#kit;
    // A write from an outage that has ended would otherwise arrive in the next test.
    if (network.isStrict && Number.isFinite(network.nextClientRetransmissionMs)) {
      network.retransmitNow();
      if (backend.kind !== 'built-in') await awaitReleasedCommands(this.#kit);
    }
    await Promise.all(masters.map((node) => runOn(node, this.#kit.pump, 'FLUSHALL')));
    await this.#kit.time.settle();
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  /** What ends with the cluster. */
  onStop(ending: () => Promise<void>): void {
    this.#endings.push(ending);
  }

  /** What runs when it stops, or when it is left running for clients that stay open. */
  onLastUse(run: () => void): void {
    this.#afterUse.push(run);
  }

  /** Its tests have ended. A runner may end the process without an 'exit' event. */
  endUse(): void {
    for (const run of this.#afterUse) run();
  }

  async #stop(): Promise<void> {
    this.#kit.isStopped = true;
    this.#kit.time.endWaits();
    this.formerPorts.close();
    const closing = runningFakeTicks(
      Promise.all([this.#kit.backend.close(), ...this.#endings.map((end) => end())]),
    );
    this.endUse();
    await closing;
    for (let turn = 0; turn < CLOSE_TURNS; turn++) await nextLoopTurn();
  }
}
