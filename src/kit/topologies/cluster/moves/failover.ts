/** Starts a failover, waits until all nodes see it, and leaves the old master in the requested state. */

import type { FailoverOptions, FailoverResultOf } from '../../../../api/types/topology.js';
import { countWithNoun } from '../../../../base/words.js';
import type { ClientFault } from '../../../components/faults/client-faults.js';
import type { Hold, Partition } from '../../../components/faults/link-faults.js';
import { runOnNode } from '../../../components/nodes/admin-commands.js';
import type { TestNode } from '../../../components/nodes/test-node.js';
import type { AnyWaitCondition } from '../../../components/time/conditions.js';
import { replicaObstacles } from '../../replica-obstacles.js';
import {
  assertFailoverKeptWrites,
  isCutOffFromBus,
  isLaggingByFault,
  isLoadingData,
} from '../../replication.js';
import type { ClusterKit } from '../cluster-topology.js';
import { conditionWithEarlyHeartbeats } from '../early-heartbeats.js';
import { onlyAwaitsMessages } from '../readiness.js';
import { type FailoverPlan, planFailover } from './failover-plan.js';
import {
  electableAtMs,
  hasLinkedVoters,
  isFullyLinked,
  untilLinkedToMaster,
  untilSettled,
  untilSettledIgnoringSync,
  untilVotersAreLinked,
  votesExpireAtMs,
} from './settling.js';

/** The outcome of a failover. */
export type FailoverResult = FailoverResultOf<TestNode, Partition>;

/**
 * How many node timeouts to wait for a failover. An automatic failover takes the node timeout twice and some
 * seconds; elections may have to be repeated.
 */
const TIMEOUTS_TO_WAIT = 8;
const SYNC_TIMEOUT_MS = 15_000;
const REAL_RETRY_MS = 2000;
const LEAST_LIMIT_MS = 60_000;
const NO_FAILOVER = 'cluster-replica-no-failover';

export async function failOverCluster(
  kit: ClusterKit,
  target: TestNode,
  options: FailoverOptions = {},
): Promise<FailoverResult> {
  const { mode = 'graceful' } = options;
  const calledAtMs = kit.time.now();
  if (mode === 'crash') kit.time.clockSkewWarnings.expectOutage();
  if (mode === 'graceful') await untilSettled(kit);
  else {
    const needsSync = (replica: TestNode): boolean =>
      kit.topology.resyncing.has(replica) || (mode === 'crash' && cannotWinElection(target));
    await untilSettledIgnoringSync(kit, target, needsSync);
    if (mode === 'crash') await untilReplicaCanWin(kit, target);
  }
  return await new Failover(kit, planFailover(kit, target, options)).run(calledAtMs);
}

/**
 * Whether no candidate has ever been connected to its master. Such a replica starts no election, so a crash
 * would never end in a failover.
 */
function cannotWinElection(target: TestNode): boolean {
  return (target.role === 'master' ? target.replicas : [target]).every(({ isRunning, backendNode }) => {
    if (!isRunning) return true;
    const wasLinked = (backendNode.builtIn?.node.replication.masterLinkDownSinceMs() ?? 0) !== 0;
    return !wasLinked && !backendNode.node.replication.isMasterLinkUp();
  });
}

/**
 * Waits until a replica of the shard has synchronized, and so can be elected. The preceding waits of
 * failover() do not ensure that: they end early if there is any fault, even in a different shard.
 */
async function untilReplicaCanWin({ links, time }: ClusterKit, target: TestNode): Promise<void> {
  const canWin = (node: TestNode): boolean => !cannotWinElection(node) && !links.isolates('bus', node);
  const canSync = (node: TestNode): boolean =>
    cannotWinElection(node) && node.master?.isRunning === true && !isLaggingByFault(links, node);
  const isReady = (): boolean => {
    const running = (target.role === 'master' ? target.replicas : [target]).filter(
      ({ state }) => state === 'running',
    );
    return running.some(canWin) || !running.some(canSync);
  };
  if (!isReady()) await time.runUntil(isReady, { timeout: SYNC_TIMEOUT_MS });
}

class Failover {
  readonly #kit: ClusterKit;
  readonly #plan: FailoverPlan;
  readonly #candidates: TestNode[];
  /** Replicas that may not start an election yet, each with the time from which it may. */
  readonly #postponed = new Map<TestNode, number>();
  #partition: Partition | null = null;
  #isAsking = false;
  #askedAtMs = 0;

  constructor(kit: ClusterKit, plan: FailoverPlan) {
    this.#kit = kit;
    this.#plan = plan;
    const { candidate, master } = plan;
    this.#candidates = candidate === null ? [...master.replicas] : [candidate];
  }

  async run(calledAtMs: number): Promise<FailoverResult> {
    const { after, master, mode, oldMaster } = this.#plan;
    const { time, topology } = this.#kit;
    const shard = [master, ...master.replicas];
    const stream = this.#freezeLag();
    let waiting: ClientFault | undefined;
    let restore: (() => Promise<void>) | undefined;
    try {
      await this.#untilElectable();
      const preparedMs = time.now() - calledAtMs;
      waiting = after && (await this.#waitForCommands(after));
      const startedAtMs = time.now();
      restore = await this.#keepOthersOut();
      await this.#postponeElections();
      for (const node of shard) topology.resyncing.add(node);
      await this.#begin();
      // With the option `after`, client commands have been held since the master ran the given number.
      // Release them now. The exception is a non-graceful failover that turns the master into a replica:
      // there they stay held until the promotion.
      if (mode === 'graceful' || oldMaster !== 'replica') waiting?.dispose();
      const promoted = await this.#untilPromoted();
      topology.resyncing.delete(promoted);
      if (mode === 'graceful') assertFailoverKeptWrites(this.#kit.links, master, promoted);
      stream?.dispose();
      waiting?.dispose();
      if (mode === 'graceful' && oldMaster === 'dead') await master.kill();
      if (mode === 'crash' && oldMaster === 'replica') await master.restart();
      await this.#untilSeen(promoted);
      const ms = preparedMs + time.now() - startedAtMs;
      return { promoted, demoted: master, ms, partition: this.#partition };
    } finally {
      stream?.dispose();
      waiting?.dispose();
      await this.#allowElections(Number.POSITIVE_INFINITY);
      await restore?.();
    }
  }

  /**
   * Holds the replication stream while a forced failover waits for its election, so that a lagging replica
   * does not catch up meanwhile.
   */
  #freezeLag(): Hold | null {
    const { mode, candidate, master } = this.#plan;
    const { links, members, time } = this.#kit;
    if (mode !== 'force' || candidate === null || !links.disturbs('replication', master, candidate))
      return null;
    if (electableAtMs(candidate, master, members) <= time.now() && hasLinkedVoters(this.#kit, candidate))
      return null;
    return links.hold('failover()', {
      from: master,
      to: candidate,
      scope: 'replication',
      withinShard: true,
    });
  }

  /**
   * Before a simulated crash, keeps each replica from starting an election until the votes of its previous
   * election have expired. Right after an earlier failover, the replica would count the old votes again, and
   * win with an outdated epoch.
   */
  async #postponeElections(): Promise<void> {
    if (this.#plan.mode !== 'crash') return;
    for (const node of this.#candidates) {
      const atMs = votesExpireAtMs(node);
      if (atMs <= this.#kit.time.now() || node.state !== 'running') continue;
      if (node.backendNode.node.config.values[NO_FAILOVER]) continue;
      this.#postponed.set(node, atMs);
      await runOnNode(node, this.#kit.clockController, 'CONFIG', 'SET', NO_FAILOVER, 'yes');
    }
  }

  async #allowElections(nowMs: number): Promise<void> {
    for (const [node, atMs] of this.#postponed) {
      if (atMs > nowMs) continue;
      this.#postponed.delete(node);
      if (node.state === 'running')
        await runOnNode(node, this.#kit.clockController, 'CONFIG', 'SET', NO_FAILOVER, 'no');
    }
  }

  /**
   * Waits until the master has run the commands of the option `after`.
   * @returns the fault that holds all later commands.
   */
  async #waitForCommands(after: NonNullable<FailoverPlan['after']>): Promise<ClientFault> {
    const { master } = this.#plan;
    const { commands, command, limitMs } = after;
    const before = master.counters.commands(command);
    const seen = (): number => master.counters.commands(command) - before;
    const hold = this.#kit.clients.faults.inject(
      [master],
      { hold: 'command' },
      { after: commands, ...(command === undefined ? {} : { command }) },
    );
    try {
      await this.#kit.time.waitInRealTime(
        () => seen() >= commands && master.backendNode.hasAnswered,
        () => `${countWithNoun(commands, 'command')} at ${master.name} before its failover, saw ${seen()}`,
        limitMs,
      );
      return hold;
    } catch (error) {
      hold.dispose();
      throw error;
    }
  }

  /**
   * Makes the chosen replica win the automatic election: the other replicas may not stand, and it may not
   * migrate to an orphaned master.
   * @returns a function that restores the directives.
   */
  async #keepOthersOut(): Promise<() => Promise<void>> {
    const { mode, candidate, master } = this.#plan;
    if (mode !== 'crash' || candidate === null) return () => Promise.resolve();
    const others = master.replicas.filter((node) => node !== candidate);
    const changes = [
      ...others.map((node) => ({ node, directive: NO_FAILOVER, meanwhile: true }) as const),
      { node: candidate, directive: 'cluster-allow-replica-migration', meanwhile: false } as const,
    ].filter(
      ({ node, directive, meanwhile }) =>
        node.state === 'running' && node.backendNode.node.config.values[directive] !== meanwhile,
    );
    const set = async (value: (meanwhile: boolean) => boolean): Promise<void> => {
      for (const { node, directive, meanwhile } of changes) {
        if (node.state !== 'running') continue;
        await runOnNode(
          node,
          this.#kit.clockController,
          'CONFIG',
          'SET',
          directive,
          value(meanwhile) ? 'yes' : 'no',
        );
      }
    };
    await set((meanwhile) => meanwhile);
    return () => set((meanwhile) => !meanwhile);
  }

  async #begin(): Promise<void> {
    const { mode, oldMaster, master, candidate } = this.#plan;
    if (oldMaster === 'partitioned')
      this.#partition = this.#kit.links.partition('failover()', [master], undefined, {});
    else if (mode === 'crash' || (oldMaster === 'dead' && mode !== 'graceful' && master.isRunning))
      await master.kill();
    if (mode === 'crash' || candidate === null) return;
    await this.#ask(candidate).catch((error: unknown) => {
      // The error of a replica that is cut off says that its master is down, so append the real cause.
      const obstacle = replicaObstacles([candidate], this.#kit.links);
      if (error instanceof Error && obstacle !== undefined) error.message += `\n${obstacle}`;
      throw error;
    });
  }

  async #ask(candidate: TestNode): Promise<void> {
    const { mode } = this.#plan;
    if (candidate.backendNode.builtIn === null) this.#askedAtMs = this.#kit.time.now();
    const word = mode === 'graceful' ? [] : [mode.toUpperCase()];
    await runOnNode(candidate, this.#kit.clockController, 'CLUSTER', 'FAILOVER', ...word);
  }

  /**
   * Waits until the replica can win an election, which it cannot too soon after the previous election. A
   * graceful failover also waits for the replica's links to its master. During a partition they are not
   * required, because they may never come up.
   */
  async #untilElectable(): Promise<void> {
    const { mode, master, candidate } = this.#plan;
    const { members: nodes, links, time } = this.#kit;
    if (mode === 'takeover' || mode === 'crash') return;
    const atMs = Math.max(0, ...this.#candidates.map((node) => electableAtMs(node, master, nodes)));
    const isEarly = (): boolean => time.now() < atMs;
    const isUnlinked = (node: TestNode): boolean =>
      mode === 'graceful' && !links.isCutting && !isFullyLinked(node, master);
    const ready = conditionWithEarlyHeartbeats(this.#kit, () =>
      [
        { stands: isEarly },
        ...this.#candidates.map((node) => ({
          stands: () => isUnlinked(node),
          isNews: () => node.master === master && onlyAwaitsMessages(this.#kit, node),
          subject: node,
        })),
      ].filter(({ stands }) => stands()),
    );
    if (!ready.holds()) await this.#waitUntil(ready, `${master.name} to be ready for a failover`);
    if (candidate === null) return;
    if (mode === 'graceful') await untilLinkedToMaster(this.#kit, candidate, master);
    await untilVotersAreLinked(this.#kit, candidate);
  }

  /** Sends CLUSTER FAILOVER again if needed, because Redis gives up after 5 seconds and does not retry. */
  #askAgain(): void {
    const { mode, candidate } = this.#plan;
    if (candidate?.state !== 'running' || (mode !== 'graceful' && mode !== 'force')) return;
    const state = candidate.backendNode.node.cluster?.state;
    if (state === undefined || state.myself.isMaster || state.manualFailover.endMs !== 0 || this.#isAsking)
      return;
    // Leave time between two CLUSTER FAILOVER commands to a real server. The server does not report whether
    // the first is still in progress, and a second would restart the failover.
    if (this.#askedAtMs > 0 && this.#kit.time.now() < this.#askedAtMs + REAL_RETRY_MS) return;
    this.#isAsking = true;
    const done = (): void => {
      this.#isAsking = false;
    };
    this.#ask(candidate).then(done, done);
  }

  async #untilPromoted(): Promise<TestNode> {
    const { master, mode, candidate } = this.#plan;
    let promoted: TestNode | undefined;
    await this.#waitUntil(async () => {
      await this.#allowElections(this.#kit.time.now());
      // Keep the candidates up to date, because replica migration can give the failed master another replica.
      if (candidate === null)
        this.#candidates.push(...master.replicas.filter((node) => !this.#candidates.includes(node)));
      promoted = this.#candidates.find((node) => node.state === 'running' && node.role === 'master');
      if (promoted === undefined) this.#askAgain();
      return promoted !== undefined;
    }, `the ${mode} failover of ${master.name}`);
    return promoted as TestNode;
  }

  /**
   * Waits until all nodes know of the promotion. A node that has not heard of it within the node timeout
   * counts as partitioned.
   */
  async #untilSeen(promoted: TestNode): Promise<void> {
    const { master, oldMaster } = this.#plan;
    const deadlineMs = this.#kit.time.now() + this.#nodeTimeoutMs;
    const demotedWell = (): boolean =>
      oldMaster !== 'replica' || master.role === 'replica' || this.#cannotHearOf(promoted, master);
    await this.#waitUntil(
      () => demotedWell() && (this.#isSeenByAll(promoted) || this.#kit.time.now() >= deadlineMs),
      `all nodes to see the failover of ${master.name}`,
    );
  }

  /** Whether a freeze, a staleView() fault or a partition keeps the node `viewer` from learning of the promotion. */
  #cannotHearOf(promoted: TestNode, viewer: TestNode): boolean {
    return (
      viewer.state === 'paused' ||
      viewer.backendNode.busFilter !== null ||
      this.#kit.links.separates('bus', promoted, viewer)
    );
  }

  #isSeenByAll(promoted: TestNode): boolean {
    const own = promoted.backendNode.node.cluster?.state.myself;
    return this.#kit.members.every((viewer) => {
      if (viewer.state !== 'running' || isLoadingData(viewer) || isCutOffFromBus(this.#kit.links, viewer))
        return true;
      if (this.#cannotHearOf(promoted, viewer)) return true;
      const seen = viewer.backendNode.node.cluster?.state.nodes.get(promoted.id);
      return (
        own !== undefined &&
        seen?.isMaster === true &&
        seen.configEpoch === own.configEpoch &&
        seen.slots.snapshot().equals(own.slots.snapshot())
      );
    });
  }

  #waitUntil(condition: AnyWaitCondition, what: string): Promise<number> {
    const timeout = Math.max(LEAST_LIMIT_MS, TIMEOUTS_TO_WAIT * this.#nodeTimeoutMs);
    return this.#kit.time.waitFor(condition, { what, timeout }, () =>
      replicaObstacles(this.#candidates, this.#kit.links),
    );
  }

  get #nodeTimeoutMs(): number {
    const [candidate] = this.#candidates;
    return candidate?.isRunning === true
      ? candidate.backendNode.node.config.values['cluster-node-timeout']
      : 0;
  }
}
