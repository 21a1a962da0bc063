/** One run of a simulation: a cluster whose randomness comes from one seed, watched by the invariants. */

import { type Duration, toMilliseconds } from '../../base/duration.js';
import { SLOT_COUNT } from '../../server/cluster/constants.js';
import { Random } from '../../server/time/random.js';
import { startCluster, startClusterInMemory } from '../start/start-cluster.js';
import type { Cluster } from '../topologies/cluster/cluster.js';
import { RandomClients } from './clients/random-clients.js';
import { RoutingClient } from './clients/routing-client.js';
import type { SimulationContext } from './context.js';
import {
  contactProblem,
  convergenceProblem,
  type LivenessProblem,
  orphanedMasterProblem,
  steadyStateProblem,
} from './invariants/convergence.js';
import { type MonitoredCluster, slotOwnersText } from './invariants/invariant.js';
import { InvariantMonitor } from './invariants/monitor.js';
import { checkTakeover, replaceableMasters } from './invariants/takeover.js';
import type { Violation } from './invariants/violations.js';
import { oneChanceIn, pick } from './pick.js';
import { RandomFaults } from './random-faults.js';
import { assignOwnerlessSlots, demoteEmptyMasters, type RepairContext } from './repairs.js';
import { rejoinReplacedNodes } from './replaced-nodes.js';
import { SimulationClient, type SimulationClientOptions } from './simulation-client.js';
import { SimulationFailure } from './simulation-failure.js';
import type { SimulationPlan, SimulationRun } from './simulation-options.js';
import { SimulatedMigrations } from './slot-migrations.js';
import { ConcurrentWaits } from './waiters.js';

/** Virtual time at which every run begins. */
const START_TIME = Date.UTC(2030, 0, 1);
const SLOTS_OF_MASTER = 5;
/** Virtual time between two rounds of writes, at most. */
const LONGEST_ROUND_MS = 200;
/** The minimum virtual time between two faults. */
const SHORTEST_STEP_MS = 300;
const LONGEST_STEP_MS = 8300;
const CLIENTS_OF_ROUND = 3;
/** One-way latency of messages between nodes, at most. */
const LONGEST_LATENCY_MS = 5;
/** An offset to the seed, so that the simulation draws other random numbers than the nodes. */
const SEED_OFFSET = 1_000_003;
/** How long a healed cluster has to stay healthy, in node timeouts. */
const STEADY_STATE_TIMEOUTS = 10;
const DAY_MS = 86_400_000;
const SHOWN_EVENTS = 40;
const SHOWN_CALLS = 20;

export class Simulation {
  readonly seed: number;
  readonly cluster: Cluster;
  /** A seeded generator for the workload, separate from that of the nodes: `below(n)`, `fraction()`. */
  readonly random: Random;
  /** A client without sockets that follows redirections and lets virtual time pass while it waits; see newClient() for more. */
  readonly client: SimulationClient;
  readonly #plan: SimulationPlan;
  /** The first violation of each invariant, in the order in which they were found. */
  readonly #violations = new Map<string, Violation>();
  readonly #run: SimulationContext;
  readonly #clients: RandomClients;
  readonly #migrations: SimulatedMigrations;
  readonly #faults: RandomFaults;
  readonly #actions: string[] = [];
  /** What the workload's own clients sent, and what they were answered. */
  readonly #calls: string[] = [];
  readonly #waiters: ConcurrentWaits;
  #clientCount = 0;
  #faultCount = 0;

  private constructor(plan: SimulationPlan, cluster: Cluster) {
    this.#plan = plan;
    this.seed = plan.seed;
    this.cluster = cluster;
    this.random = new Random(plan.seed + SEED_OFFSET);
    const count = plan.masters * SLOTS_OF_MASTER;
    const monitored: MonitoredCluster = {
      cluster,
      nodeTimeoutMs: plan.nodeTimeoutMs,
      slotsInUse: Array.from({ length: count }, (_, index) =>
        Math.floor(((index + 0.5) * SLOT_COUNT) / count),
      ),
      openSlots: new Set(),
      movedSlots: new Set(),
      formerIds: new Map(),
      abandonedSlots: new Set(),
      emptyWinners: new Set(),
      unsafeEpochs: new Set(),
      takeovers: { wasSent: false, pending: new Set() },
      nowMs: () => cluster.kit.clockController.clock.nowMs(),
      report: (invariant, text) => this.report(invariant, text),
    };
    this.#run = {
      ...monitored,
      random: this.random,
      monitor: new InvariantMonitor(monitored),
      router: new RoutingClient(monitored, this.random),
      note: (text) => this.note(text),
    };
    this.#clients = new RandomClients(this.#run);
    this.#migrations = new SimulatedMigrations(this.#run);
    this.#run.monitor.add(this.#migrations);
    this.#faults = new RandomFaults(this.#run, plan.faults, this.#migrations);
    this.#waiters = new ConcurrentWaits(monitored.nowMs, (condition, limitMs) =>
      this.#moveTime(condition, limitMs),
    );
    this.client = this.newClient();
    cluster.kit.clients.faults.failsIfUnmatched = false;
    cluster.kit.network.latencyMs = this.random.below(LONGEST_LATENCY_MS + 1);
  }

  static async start(plan: SimulationPlan): Promise<Simulation> {
    const { masters, replicas, seed, nodeTimeoutMs, report } = plan;
    const options = {
      ...plan.cluster,
      masters,
      replicas,
      seed,
      nodeTimeout: nodeTimeoutMs,
      clock: 'manual',
      startTime: START_TIME,
      ...(report === undefined ? {} : { report }),
    } as const;
    const inMemory = options.bus !== 'tcp';
    return new Simulation(plan, await (inMemory ? startClusterInMemory(options) : startCluster(options)));
  }

  /**
   * Starts or ends one random fault, then advances by a few seconds.
   * @param round called at least every 200 ms during that time. Default: `actSome()`.
   */
  async step(round: () => void = () => this.actSome()): Promise<void> {
    this.#faultCount++;
    this.#run.monitor.onFault();
    await this.#faults.next();
    this.#check();
    await this.#advanceInRounds(
      SHORTEST_STEP_MS + this.random.below(LONGEST_STEP_MS - SHORTEST_STEP_MS),
      () => {
        round();
        return 1 + this.random.below(LONGEST_ROUND_MS);
      },
    );
  }

  /**
   * Advances virtual time in short rounds, and checks the invariants after each.
   * @param beginRound is called before each round, and returns its length.
   */
  async #advanceInRounds(durationMs: number, beginRound = () => LONGEST_ROUND_MS): Promise<void> {
    const { router, monitor, nowMs } = this.#run;
    for (const endMs = nowMs() + durationMs; nowMs() < endMs; ) {
      await this.advance(beginRound());
      router.tick();
      monitor.afterRound();
      router.drain();
      this.#check();
    }
  }

  /**
   * Creates another client with its own connections, for example to send blocking commands.
   * @throws RedisTestClusterError INVALID_ARGUMENT
   * @example
   * const worker = sim.newClient({ timeout: '1m' });
   * const job = worker.command('BLPOP', 'jobs', 30);
   * await sim.client.command('RPUSH', 'jobs', 'first');
   * await job;
   */
  newClient(options?: SimulationClientOptions): SimulationClient {
    const owner = {
      cluster: this.cluster,
      random: this.random,
      runUntil: this.#waiters.wait,
      record: (call: string) => void this.#calls.push(this.#stamped(call)),
    };
    return new SimulationClient(owner, `client ${++this.#clientCount}`, options);
  }

  /** Writes a new key through a random node, following redirects. The invariants check the replies and track the write. */
  write(): void {
    this.#clients.write();
  }

  /** Calls `write()` three times. */
  writeSome(): void {
    for (let client = 0; client < CLIENTS_OF_ROUND; client++) this.write();
  }

  /** Starts three random client actions: a write, a transaction, a read, a blocking pop or a shard subscription. */
  actSome(): void {
    for (let client = 0; client < CLIENTS_OF_ROUND; client++) this.#clients.act();
  }

  /** Advances virtual time, and checks the invariants after every instant. */
  async advance(duration: Duration): Promise<void> {
    const durationMs = toMilliseconds(duration, 'advance(duration)');
    const endMs = this.#run.nowMs() + durationMs;
    await this.#waiters.wait(() => this.#run.nowMs() >= endMs, durationMs);
  }

  /** Adds a line to the list of actions that a failure prints. */
  note(text: string): void {
    this.#actions.push(this.#stamped(text));
  }

  #stamped(text: string): string {
    return `+${(this.#elapsedMs / 1000).toFixed(3)}s ${text}`;
  }

  /** Reports a violation of your own invariant. The run fails at the end of the current instant. */
  report(invariant: string, text: string): void {
    if (!this.#violations.has(invariant))
      this.#violations.set(invariant, { invariant, atMs: this.#elapsedMs, text });
  }

  /** Ends all faults: heals partitions, resumes paused nodes and restarts dead ones. */
  async heal(): Promise<void> {
    this.note('heal everything');
    this.#run.monitor.onFault();
    this.cluster.heal();
    this.#run.monitor.observe();
    for (const node of this.cluster.nodes) {
      if (node.state === 'paused') node.resume();
      this.#run.monitor.observe();
      if (!node.isRunning) await node.restart();
      this.#run.monitor.observe();
    }
    this.#check();
  }

  /**
   * Calls `heal()`, and checks that the cluster converges within `bound` and stays healthy. In half of the runs it then kills a
   * master, which a replica must replace within the time that the specification allows. Every run ends with this.
   */
  async converge(): Promise<void> {
    await this.heal();
    const { nodes } = this.cluster;
    const operator: RepairContext = {
      ...this.#run,
      ask: async (node, ...argv) => {
        let isAnswered = false;
        const connection = this.#run.router.sendOnce(node, argv.map(String), () => {
          isAnswered = true;
        });
        await this.#waiters.wait(() => isAnswered, this.#plan.boundMs);
        connection.close();
      },
      until: (problem) => this.#within(problem, 'after the last fault ended'),
      advance: (durationMs) => this.#advanceInRounds(durationMs),
    };
    for (const node of nodes)
      for (const argv of this.#faults.resettingCommands) await operator.ask(node, ...argv);
    // Wait until every clock that was set back has caught up, because its node may be waiting for an earlier
    // deadline.
    await this.#waiters.wait(() => !nodes.some(({ process }) => process.repeatsTime), DAY_MS);
    await rejoinReplacedNodes(operator);
    await operator.until(() => contactProblem(nodes));
    await this.#migrations.repair(operator, () => this.#agree(operator));
    await demoteEmptyMasters(operator);
    await this.cluster.waitFor('ok', { timeout: this.#plan.boundMs });
    await this.#advanceInRounds(STEADY_STATE_TIMEOUTS * this.#plan.nodeTimeoutMs);
    await this.#untilSteady();
    if (oneChanceIn(2, this.random)) await this.#loseMaster();
    this.#clients.leave();
    this.#check();
  }

  /**
   * Waits until the nodes agree on the owners of the slots, and assigns the slots that are known to have lost
   * theirs.
   */
  async #agree(operator: RepairContext): Promise<void> {
    const problem = (): LivenessProblem => convergenceProblem(this.cluster.nodes);
    const hasAgreed = await this.#waiters.wait(() => problem() === null, this.#plan.boundMs);
    if (await assignOwnerlessSlots(operator))
      await this.#within(problem, 'after abandoned slots were given an owner');
    else if (!hasAgreed) this.#reportLate(problem(), 'after the last fault ended');
  }

  /** Kills a master, waits until the others have converged without it, and restarts it. */
  async #loseMaster(): Promise<void> {
    const candidates = replaceableMasters(this.#run);
    if (candidates.length === 0) return;
    const master = pick(candidates, this.random);
    this.note(`kill ${master.name} and wait for a failover`);
    this.#run.monitor.onFault();
    await checkTakeover(this.#run, master, this.#waiters.wait);
    this.#check();
    const others = this.cluster.nodes.filter((node) => node !== master);
    await this.#within(() => convergenceProblem(others, master.id), `after ${master.name} had died`);
    await this.#within(() => orphanedMasterProblem(others), `after ${master.name} had died`);
    this.note(`restart ${master.name}`);
    this.#run.monitor.onFault();
    await master.restart();
    await this.#within(() => convergenceProblem(this.cluster.nodes), `after ${master.name} had come back`);
    await this.#untilSteady();
  }

  #untilSteady(): Promise<void> {
    return this.#within(
      () => steadyStateProblem(this.cluster.nodes, this.#run.monitor.acknowledgedWrites),
      'after the cluster converged',
    );
  }

  /** Fails the run unless the problem is gone within `bound`. */
  async #within(problem: () => LivenessProblem, when: string): Promise<void> {
    if (!(await this.#waiters.wait(() => problem() === null, this.#plan.boundMs)))
      this.#reportLate(problem(), when);
  }

  #reportLate(found: LivenessProblem, when: string): void {
    if (found !== null) this.report(found.invariant, `${found.text}, ${this.#plan.boundMs} ms ${when}`);
    this.#check();
  }

  /** Runs the workload, then `converge()`. */
  async run(workload: (sim: Simulation) => Promise<void> | void): Promise<SimulationRun> {
    try {
      await workload(this);
      await this.converge();
    } catch (error) {
      if (error instanceof SimulationFailure) throw error;
      // Report a violated invariant first, because it may be the cause of this error.
      this.#check();
      // Tolerate a known defect: Redis 7.2 may save shard ids that it refuses at its next start, when a
      // master and its replica died separately.
      if (!String(error).includes('corrupted cluster config file')) throw this.#failure(error);
    }
    this.#check();
    return this.#summary();
  }

  /** All events, actions and commands, one per line. Two runs of a seed have the same record. */
  get record(): readonly string[] {
    const events = this.cluster.events.map(
      ({ atMs, node, event }) => `${atMs} ${node} ${JSON.stringify(event)}`,
    );
    const views = this.cluster.nodes
      .filter(({ isRunning }) => isRunning)
      .map((node) => `${node.name}\n${slotOwnersText(node)}`);
    return [...events, ...this.#actions, ...this.#calls, JSON.stringify(this.#summary()), ...views];
  }

  /**
   * Advances virtual time until the condition holds, and checks the invariants after every instant with an
   * event.
   */
  async #moveTime(condition: () => boolean, limitMs: number): Promise<void> {
    await this.cluster.kit.time.runUntil(
      () => {
        this.#run.monitor.observe();
        this.#run.router.drain();
        this.#check();
        return condition();
      },
      { limit: limitMs },
    );
  }

  #check(): void {
    if (this.#violations.size > 0) throw this.#failure();
  }

  #failure(cause?: unknown): SimulationFailure {
    const text = cause instanceof Error ? cause.message : String(cause);
    const own = cause === undefined ? [] : [{ invariant: 'workload', atMs: this.#elapsedMs, text }];
    const now = new Date(this.#run.nowMs()).toISOString();
    const events = this.cluster.timeline({ last: SHOWN_EVENTS });
    const { masters, replicas } = this.#plan;
    const calls = this.#calls.slice(-SHOWN_CALLS).join('\n');
    const story = [
      `virtual time ${now} (+${this.#elapsedMs} ms), ${masters} masters with ${replicas} replicas each`,
      `actions:\n${this.#actions.join('\n')}`,
      ...(calls === '' ? [] : [`last commands:\n${calls}`]),
      `last events:\n${events}`,
    ].join('\n');
    return new SimulationFailure(this.#plan, [...this.#violations.values(), ...own], story, cause);
  }

  #summary(): SimulationRun {
    const { seed, masters, replicas } = this.#plan;
    const { acknowledged, losses } = this.#run.monitor.acknowledgedWrites;
    return {
      seed,
      masters,
      replicas,
      virtualMs: this.#elapsedMs,
      faults: this.#faultCount,
      acknowledgedWrites: acknowledged,
      lostWrites: losses,
    };
  }

  get #elapsedMs(): number {
    return this.#run.nowMs() - START_TIME;
  }
}
