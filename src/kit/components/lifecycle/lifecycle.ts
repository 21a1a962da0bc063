/** Implements flush(), reset() and stop() of a cluster, server or Sentinel group. */

import {
  type BetweenTestsPlan,
  betweenTestsPlanOf,
  DEFAULT_CLIENT_WAIT_MS,
} from '../../../api/between-tests-plan.js';
import { uninterrupted } from '../../../api/calls/cancellation.js';
import { CANCELLED_BY_RESET } from '../../../api/calls/cancelled-error.js';
import type { StringOrBytes } from '../../../api/data/text.js';
import type { ResetOptions } from '../../../api/types/time.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { realNowMs } from '../../../runtime/natives.js';
import { withFakeTicksFlushed } from '../../../server/io/fake-timers.js';
import type { BaselineHost, ResetBaseline } from '../../backends/backend.js';
import { runOnNode } from '../nodes/admin-commands.js';
import type { TestNode } from '../nodes/test-node.js';
import { BuiltInBaseline } from './baseline.js';
import { type KitSubset, runBetweenTests } from './between-tests.js';
import { Disturbances, type DisturbancesKit } from './disturbances.js';
import { awaitReleasedCommands, releaseClientCommands } from './kept-clients.js';
import { captureLayout, layoutChanges, type StartingLayout } from './layout-changes.js';
import { endOutage } from './outage.js';
import { RemovedNodePorts } from './removed-node-ports.js';
import {
  changesUndoneByReset,
  describeOpenMigrations,
  type UndoableChanges,
  type UndoableChangesKit,
} from './undone-by-reset.js';

/** Turns of the event loop in which a client reads the end of its socket, closes it and emits `close`. */
const CLOSE_TURNS = 3;

export class Lifecycle {
  readonly removedNodePorts: RemovedNodePorts;
  /** With `betweenTests: 'rollback'`: a function for each node that restores its users, directives and scripts. */
  readonly savedSettings = new WeakMap<TestNode, () => void>();
  /** Called before a reset by a hook, a fixture or the setup entry, but not before the user's own reset(). */
  beforeResetBetweenTests: (() => void) | null = null;
  /** Called when setData() has stored these keys. */
  afterSetData: ((dbIndex: number, entries: readonly { readonly key: StringOrBytes }[]) => void) | null =
    null;
  readonly #kit: KitSubset & DisturbancesKit & UndoableChangesKit;
  #stopping: Promise<void> | null = null;
  #resetting: { readonly plan: BetweenTestsPlan; readonly done: Promise<void> } | null = null;
  #endingOutage: Promise<void> | null = null;
  #resets = 0;
  #baseline: ResetBaseline | null = null;
  #layout: StartingLayout = new Map();
  readonly #afterUse: (() => void)[] = [];
  readonly #endings: (() => Promise<void>)[] = [];

  constructor(kit: KitSubset & DisturbancesKit & UndoableChangesKit) {
    this.#kit = kit;
    this.removedNodePorts = new RemovedNodePorts(kit);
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
    this.#layout = captureLayout(this.#kit);
    this.#kit.hostnames.remember();
    this.#baseline =
      backend.captureBaseline === undefined
        ? new BuiltInBaseline(this.#kit)
        : await backend.captureBaseline(host);
    this.#kit.clients.reconnecting.watchForOutages();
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

  reset({ rewind, cancel = false, waitForClients = true }: ResetOptions = {}): Promise<void> {
    if (cancel) this.#kit.calls.cancelAll(CANCELLED_BY_RESET);
    const isVirtual = this.#kit.time.clientTimers !== null;
    // An explicit `rewind` also sets back the date of an application that shares the nodes' clock.
    const sparesApplication = isVirtual && rewind !== true;
    const plan = betweenTestsPlanOf('reset', waitForClients ? DEFAULT_CLIENT_WAIT_MS : 0, sparesApplication);
    return this.betweenTests({ ...plan, rewinds: rewind ?? true, limitsRealTime: !isVirtual }, true);
  }

  /**
   * Prepares the nodes for the next test. Resets that overlap share one run, which does what any of them has
   * asked for.
   * @param isDirect whether the user has called reset().
   */
  betweenTests(given: BetweenTestsPlan, isDirect = false): Promise<void> {
    const baseline = this.#baseline;
    if (baseline === null) return Promise.resolve();
    if (this.#endingOutage !== null) return this.#endingOutage.then(() => this.betweenTests(given, isDirect));
    if (given.nodes !== 'reset') return runBetweenTests(this.#kit, baseline, given);
    if (!isDirect) this.beforeResetBetweenTests?.();
    if (this.#resetting !== null) {
      const { plan, done } = this.#resetting;
      Object.assign(plan, {
        data: given.data === 'delete' ? plan.data : given.data,
        rewinds: plan.rewinds || given.rewinds,
        waitMs: Math.max(plan.waitMs, given.waitMs),
        application: given.application === 'virtual-time' ? given.application : plan.application,
      });
      return done;
    }
    this.#resets++;
    const plan = { ...given };
    const done = uninterrupted(() => runBetweenTests(this.#kit, baseline, plan)).finally(() => {
      this.#resetting = null;
      // After an error, the nodes would otherwise go on holding back their clients' commands.
      if (plan.data !== 'delete') releaseClientCommands(this.#kit);
    });
    this.#resetting = { plan, done };
    return done;
  }

  /** Returns an object that can undo the faults, pauses and other disturbances that begin from now on. */
  watchDisturbances(): Disturbances {
    return new Disturbances(this.#kit, true);
  }

  /**
   * The faults, outages, names and slot migrations that are in effect, and that a reset would undo.
   * @param sinceEvent a value of `log.total`. Masters that have been replaced since then are left out.
   */
  undoneByReset(sinceEvent: number): UndoableChanges {
    return changesUndoneByReset(this.#kit, sinceEvent);
  }

  /** The added and removed nodes and the moved slots, which a reset would undo too. */
  layoutChanges(): UndoableChanges {
    return layoutChanges(this.#kit, this.#layout);
  }

  get hasOpenMigration(): boolean {
    return !this.#kit.isStopped && describeOpenMigrations(this.#kit).length > 0;
  }

  /** Whether a test has left a disturbance or disconnected clients. */
  get hasOutage(): boolean {
    const kit = this.#kit;
    return !kit.isStopped && (new Disturbances(kit, false).exist || kit.clients.reconnecting.areExpected);
  }

  get isEndingOutage(): boolean {
    return this.#endingOutage !== null;
  }

  /**
   * Brings the nodes and their clients back after a test, and keeps the data.
   * @param limitMs the longest wait, in real time.
   */
  async endOutage(limitMs: number): Promise<void> {
    if (this.#resetting !== null || !this.hasOutage) return;
    const realEndMs = realNowMs() + limitMs;
    const plan: BetweenTestsPlan = {
      nodes: () => endOutage(this.#kit, realEndMs),
      data: 'keep',
      rewinds: false,
      application: 'real-time',
      limitsRealTime: true,
      get waitMs() {
        return realEndMs - realNowMs();
      },
    };
    this.#endingOutage ??= withFakeTicksFlushed(this.betweenTests(plan))
      // An error is ignored here, because the next reset reports what is still wrong.
      .catch(() => undefined)
      .then(() => {
        this.#endingOutage = null;
      });
    await this.#endingOutage;
  }

  async flush(): Promise<void> {
    const { nodes } = this.#kit;
    // A frozen master that has been replaced drops its keys when it resumes and becomes a replica.
    const masters = nodes.masters.filter((node) => node.state === 'running' || !nodes.isReplaced(node));
    for (const { name, state } of masters) {
      if (state === 'paused')
        throw new RedisTestClusterError('COMMAND_FAILED', `flush(): ${name} is paused; resume() it first`);
    }
    const { network, backend } = this.#kit;
    // A write from an outage that has ended would otherwise arrive in the next test.
    if (Number.isFinite(network.nextClientRetransmissionMs)) {
      network.retransmitNow();
      if (backend.kind !== 'built-in') await awaitReleasedCommands(this.#kit);
    }
    await Promise.all(masters.map((node) => runOnNode(node, this.#kit.clockController, 'FLUSHALL')));
    await this.#kit.time.settle();
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#kit.clockController.socketDelivery.deliverClose(() => this.#stop(), CLOSE_TURNS);
    return this.#stopping;
  }

  /** Registers a function that stop() awaits. */
  onStop(ending: () => Promise<void>): void {
    this.#endings.push(ending);
  }

  /** Registers a function that runs when the nodes stop, or are left running for clients that stay open. */
  onLastUse(run: () => void): void {
    this.#afterUse.push(run);
  }

  /**
   * Stops watching clients, and runs the callbacks of onLastUse(). Call it when the last test has ended,
   * because a runner may end the process without an 'exit' event.
   */
  endUse(): void {
    this.#kit.clients.reconnecting.forgetLosses();
    this.#kit.clients.reconnecting.forgetSlotMaps();
    for (const run of this.#afterUse) run();
  }

  async #stop(): Promise<void> {
    this.#kit.isStopped = true;
    this.#kit.time.endWaits();
    this.removedNodePorts.close();
    const closing = withFakeTicksFlushed(
      Promise.all([this.#kit.backend.close(), ...this.#endings.map((end) => end())]),
    );
    this.endUse();
    await closing;
  }
}
