/** What faults do to the nodes of a deployment. Each change returns a sentence for the report. */
import { hashSlotOfBytes } from '../../../fixtures/key-slot.js';
import { clusterStateOf } from '../../kit/components/nodes/cluster-state-of.js';
import type { TestNode } from '../../kit/components/nodes/test-node.js';
import type { HealthCondition } from '../../kit/components/topology.js';
import type { Cluster } from '../../kit/topologies/cluster/cluster.js';
import type { Deployment } from '../../kit/topologies/deployment.js';
import { broadcastPong } from '../../server/cluster/bus/broadcast.js';
import type { Database } from '../../server/keyspace/database.js';
import { HashValue } from '../../server/keyspace/values/hash-value.js';
import { type ByteString, fromByteString, toByteString } from '../../server/resp/byte-string.js';
import type { ResolvedExploreOptions } from '../explore-options.js';
import { secondsText } from '../report/summary.js';
import type { MigrationStage } from '../schedule.js';
import type { ExploredTopology } from '../topologies.js';
import type { CommandFacts } from '../trace.js';
import { argumentText } from './command-facts.js';

const SHORTEST_STALL_MS = 61_000;
/**
 * The longest TTL that a `stall` outlasts by default. A longer one is assumed to be for retention, as of an
 * idempotency key, rather than for a lock.
 */
const LONGEST_LEASE_MS = 600_000;
const NAMED_KEYS = 3;
const WAIT_TIMEOUT_MS = 120_000;

type Finish = () => Promise<string>;

export class FaultActions {
  readonly handle: Deployment;
  /**
   * The former primary, from the promotion in a SENTINEL FAILOVER until it synchronizes with the new primary.
   */
  oldPrimary: TestNode | null = null;
  readonly #plan: ResolvedExploreOptions;
  #newMaster: TestNode | null = null;

  constructor(handle: Deployment, plan: ResolvedExploreOptions) {
    this.handle = handle;
    this.#plan = plan;
  }

  get isHealthy(): boolean {
    return this.handle.problem('ok') === null;
  }

  get sentinels(): readonly TestNode[] {
    return this.topology.sentinelsOf(this.handle);
  }

  get topology(): ExploredTopology {
    return this.#plan.topology;
  }

  /** The current time of the nodes. Unlike `cluster.now()`, it can be read while a node runs a command. */
  get nodesNowMs(): number {
    return this.handle.kit.clockController.clock.nowMs();
  }

  hasReplica(master: TestNode): boolean {
    return master.replicas.some(({ isRunning }) => isRunning);
  }

  isSentinel(node: TestNode): boolean {
    return this.sentinels.includes(node);
  }

  isOldPrimary(node: TestNode): boolean {
    return node === this.oldPrimary && node.role === 'master';
  }

  labelOf(node: TestNode): string {
    const index = this.sentinels.indexOf(node);
    return index < 0 ? `node ${this.handle.nodes.indexOf(node) + 1}` : `Sentinel ${index + 1}`;
  }

  /** Replaces the address in a redirect, or in a Sentinel's answer, by a label such as `node 2`. */
  withLabels(reply: string, from: TestNode): string {
    if (this.isSentinel(from)) {
      const named = this.handle.nodes.find(({ host, port }) => reply === `["${host}", "${port}"]`);
      return named === undefined ? reply : this.labelOf(named);
    }
    return reply.replace(/(?<=^(?:MOVED|ASK) \d+ )\S+/, (address) => {
      const node = this.handle.nodes.find(({ name }) => name === address);
      return node === undefined ? address : this.labelOf(node);
    });
  }

  serves(node: TestNode, slot: number | null, asReplica: boolean): boolean {
    if (slot === null || !this.topology.facts.hasClusterMode) return true;
    const { slots, isRunning } = (asReplica ? node.master : null) ?? node;
    // A stopped master keeps its slots, but no command for them is served while the cluster is down.
    if (!isRunning && !this.handle.nodes.some((one) => clusterStateOf(one)?.ok === true)) return false;
    return slots.some(([first, last]) => first <= slot && slot <= last);
  }

  /** The node's count of changes to its data, which grows with every write. */
  changesOn(node: TestNode): number {
    return node.isRunning ? node.process.node.keyspace.dirty : 0;
  }

  /**
   * Takes a snapshot of the TTLs.
   * @returns a function that lists the keys that have expired since, as a clause to append to a note.
   */
  watchExpiry(): () => string {
    const startMs = this.handle.now();
    const expiries = this.expiries();
    return () => {
      const nowMs = this.handle.now();
      const expired = expiries.filter(({ atMs }) => atMs > startMs && atMs <= nowMs);
      if (expired.length === 0) return '';
      const names = expired.slice(0, NAMED_KEYS).map(({ key }) => argumentText(key, this.#plan.secrets));
      const more = expired.length > NAMED_KEYS ? ` and ${expired.length - NAMED_KEYS} more` : '';
      return `; meanwhile ${names.join(', ')}${more} expired`;
    };
  }

  async failover(node: TestNode): Promise<string> {
    const { promoted, demoted } = await this.topology.promote(this.handle, node, 'graceful');
    // Make the demoted master send its heartbeats now instead of within seconds, during which short TTLs
    // would expire.
    const { process } = demoted;
    const state = process.node.cluster?.state;
    if (state !== undefined)
      this.handle.kit.clockController.input(() => process.deliver(() => broadcastPong(state, 'all')));
    await this.waitFor('ok');
    return `graceful failover: ${this.labelOf(promoted)} replaces ${this.labelOf(demoted)} as master`;
  }

  /**
   * Kills a master, promotes a replica and restarts the node. The failover is forced, because keys would
   * expire during the node timeout. Sentinels hold a real election, after which the date is set back. The
   * node's ports stay bound meanwhile, so that no parallel test takes them.
   */
  crash(node: TestNode, when: string, afterPromotion?: () => void): Promise<string> {
    const crash = (): Promise<string> => this.#crash(node, when, afterPromotion);
    return this.topology.promotesSlowly ? this.withoutAging(crash) : crash();
  }

  async #crash(node: TestNode, when: string, afterPromotion?: () => void): Promise<string> {
    const { clockController } = this.handle.kit;
    const hasReplica = this.hasReplica(node);
    let outcome = 'it restarts with its data';
    await this.handle.advance(0);
    if (!hasReplica) node.backendNode.saveData();
    clockController.input(() => node.backendNode.kill());
    if (hasReplica) {
      const { promoted } = await this.topology.promote(this.handle, node, 'force');
      outcome = this.topology.promotionText(this.labelOf(promoted));
    }
    afterPromotion?.();
    if (!node.isRunning) clockController.input(() => node.backendNode.start());
    await this.waitFor('ok');
    return `${this.labelOf(node)} crashes ${when}; ${outcome}`;
  }

  /**
   * Watches for the replica that replaces a node. Call it when the node fails.
   * @returns a function that waits for the election, and describes it, or returns null if the node was a
   * replica.
   */
  watchElection(node: TestNode): () => Promise<string | null> {
    const candidates = node.role === 'master' ? node.replicas : [];
    const failedAtMs = this.handle.now();
    const expired = this.watchExpiry();
    return async () => {
      await this.waitFor('ok');
      const elected = candidates.find(({ role }) => role === 'master');
      const seconds = Math.round((this.handle.now() - failedAtMs) / 1000);
      return elected === undefined
        ? null
        : `${this.labelOf(elected)} is elected after ${seconds} s${expired()}`;
    };
  }

  /** Closes the client ports of all nodes. @returns a function that opens them again. */
  refuseClients(): () => Promise<unknown> {
    const all = [...this.handle.nodes, ...this.sentinels].map(({ ports }) => ports);
    for (const ports of all) ports.refuseClients();
    return () => Promise.all(all.map((ports) => ports.admitClients()));
  }

  /** A master without slots, which CLUSTER SLOTS does not list. It joins at the first call. */
  async newMaster(): Promise<TestNode> {
    this.#newMaster ??= await this.withoutAging(() => (this.handle as Cluster).addNode());
    return this.#newMaster;
  }

  /**
   * Runs a change that takes seconds which the clients must not notice: no key expires meanwhile, and the
   * date is set back afterwards.
   */
  async withoutAging<Result>(change: () => Promise<Result>): Promise<Result> {
    const startMs = this.handle.now();
    const expiring = this.handle.nodes
      .filter(({ isRunning }) => isRunning)
      .map(({ process }) => process.node.debugSwitches)
      .filter(({ activeExpire }) => activeExpire);
    for (const switches of expiring) switches.activeExpire = false;
    const result = await change();
    this.handle.kit.clockController.shift(startMs - this.handle.now());
    for (const switches of expiring) switches.activeExpire = true;
    return result;
  }

  /**
   * Pauses replication from the master to these replicas.
   * @returns a function that resumes it.
   */
  pauseReplication(master: TestNode, replicas = master.replicas): () => void {
    // Hold only the messages from this master: after its crash the Sentinels have the replicas synchronize
    // with a new one.
    const holds = replicas.map((to) => this.handle.holdMessages({ from: master, to, scope: 'replication' }));
    return () => {
      for (const hold of holds) hold.dispose();
    };
  }

  async flushScripts(node: TestNode): Promise<string> {
    await node.command('SCRIPT', 'FLUSH');
    return `${this.labelOf(node)} loses its script cache, as after a restart or failover`;
  }

  async stall(command: string): Promise<string> {
    const { stallForMs } = this.#plan;
    const nowMs = this.handle.now();
    const ms =
      stallForMs ??
      [...this.expiries().map(({ atMs }) => atMs), ...this.#databases.flatMap(fieldDeadlinesOf)]
        .map((atMs) => atMs - nowMs)
        .filter((ttl) => ttl <= LONGEST_LEASE_MS)
        .reduce((longest, ttl) => Math.max(longest, 1000 * (Math.ceil(ttl / 1000) + 1)), SHORTEST_STALL_MS);
    await this.handle.advance(ms);
    return `${command} is delayed for ${ms / 1000} s, as by a paused process`;
  }

  async migrate(
    command: CommandFacts,
    stage: MigrationStage,
  ): Promise<{ readonly note: string; readonly finish: Finish | null }> {
    const cluster = this.handle as Cluster;
    const slot = command.slot as number;
    const source = cluster.nodeForSlot(slot);
    const masters = cluster.masters.filter((master) => master === source || master !== this.#newMaster);
    const joined = stage.endsWith('-new') ? await this.newMaster() : source;
    const to =
      joined === source ? (masters[(masters.indexOf(source) + 1) % masters.length] as TestNode) : joined;
    const move = await cluster.migrateSlot({ slot, to, pauseAt: 'migrating' });
    const route = `from ${this.labelOf(source)} to ${to === joined ? 'the new ' : ''}${this.labelOf(to)}`;
    const finish = async (): Promise<string> => {
      // Finish the migration with step(), which takes no virtual time, so that the fault happens exactly at
      // its scheduled command.
      while (!move.isFinished) await move.step();
      await this.waitFor('ok');
      return 'the migration finishes';
    };
    if (stage.startsWith('moved')) {
      await finish();
      return { note: `slot ${slot} moves ${route}`, finish: null };
    }
    if (stage.startsWith('ask')) {
      if (move.left > 0) await move.continueTo({ keys: move.left });
      return { note: `slot ${slot} is migrating ${route}; its keys have moved`, finish };
    }
    if (stage === 'unnamed') {
      const keys = [...source.process.node.keyspace.database(0).keys()]
        .filter((key) => hashSlotOfBytes(key) === slot && !command.keys.includes(key))
        .filter((key) => toByteString(fromByteString(key)) === key)
        .map((key) => fromByteString(key));
      if (keys.length > 0) await move.continueTo({ keys });
      return { note: `slot ${slot} is migrating ${route}; only the declared keys are left`, finish };
    }
    // To cause TRYAGAIN, some of the command's keys must be on the source and some not, so migrate one if
    // needed.
    const present = command.keys.filter((key) => source.process.node.keyspace.database(0).isStored(key));
    const [first = ''] = present;
    const name = fromByteString(first);
    if (present.length === command.keys.length)
      await move.continueTo({ keys: toByteString(name) === first ? [name] : 1 });
    return { note: `slot ${slot} is migrating ${route}; only some keys are left`, finish };
  }

  /**
   * Causes CLUSTERDOWN on the node with a network partition. The whole shard is cut off, so no replica takes
   * over and nothing is lost.
   */
  async partition(node: TestNode): Promise<{ readonly note: string; readonly finish: Finish }> {
    const master = node.master ?? node;
    const partition = this.handle.partition([master, ...master.replicas]);
    const { cluster } = node.backendNode.node;
    await this.waitFor(() => cluster?.state.ok === false);
    return {
      note: `the shard of ${this.labelOf(node)} is cut off for longer than the node timeout`,
      finish: async () => {
        partition.dispose();
        await this.waitFor('converged');
        await this.waitFor('ok');
        return 'the partition heals';
      },
    };
  }

  async waitFor(condition: HealthCondition | (() => boolean)): Promise<void> {
    await this.handle.waitFor(condition, {
      timeout: WAIT_TIMEOUT_MS + this.topology.recoveryMs(this.handle),
    });
  }

  /** Sets the date of the nodes back. What is left of each TTL stays the same. */
  setDateBack(byMs: number): void {
    const { clockController } = this.handle.kit;
    clockController.input(() => {
      for (const { process } of this.handle.nodes.filter(({ isRunning }) => isRunning))
        for (const database of process.node.keyspace.databases) moveDeadlines(database, -byMs);
      clockController.shift(-byMs);
    });
  }

  /**
   * Expires all keys and hash fields that are due by `deadlineMs`, without moving any clock.
   * @param busy a database of the node that is in the middle of a command, if there is such a node.
   */
  expireUntil(deadlineMs: number, busy?: Database): void {
    for (const { process } of this.handle.kit.nodes.masters) {
      const { databases } = process.node.keyspace;
      const expire = (): void => {
        for (const database of databases) deleteUntil(database, deadlineMs);
      };
      if (busy !== undefined && databases.includes(busy)) expire();
      else process.deliver(expire);
    }
  }

  /**
   * Expires keys like expireUntil(), but by moving the date, so TIME and the remaining TTLs change too. No
   * timers fire.
   */
  moveDatePast(deadlineMs: number): string {
    const { clockController } = this.handle.kit;
    const byMs = Math.max(0, deadlineMs + 1 - this.handle.now());
    clockController.input(() => {
      clockController.shift(byMs);
      this.expireUntil(deadlineMs);
    });
    return `the date moves forward by ${secondsText(byMs)}`;
  }

  /** The keys of the masters that have a TTL. */
  expiries(): { readonly database: Database; readonly key: ByteString; readonly atMs: number }[] {
    return this.#databases
      .filter(({ expiringCount }) => expiringCount > 0)
      .flatMap((database) =>
        [...database.keys()].flatMap((key) => {
          const atMs = database.expiresAtMs(key);
          return atMs === null ? [] : [{ database, key, atMs }];
        }),
      );
  }

  /** The databases of all masters. */
  get #databases(): Database[] {
    return this.handle.kit.nodes.masters.flatMap(({ process }) => process.node.keyspace.databases);
  }
}

function fieldDeadlinesOf(database: Database): number[] {
  if (database.expiringHashCount === 0) return [];
  return [...database.entries()].flatMap(([, value]) =>
    value instanceof HashValue
      ? value
          .fieldList()
          .flatMap((field) => value.expiryOf(field) ?? [])
          .map(Number)
      : [],
  );
}

function deleteUntil(database: Database, deadlineMs: number): void {
  for (let key = database.firstExpired(deadlineMs); key !== null; key = database.firstExpired(deadlineMs))
    database.deleteExpired(key);
  const nextHash = (): ByteString | null => database.firstWithExpiredFields(deadlineMs);
  for (let key = nextHash(); key !== null; key = nextHash()) database.deleteExpiredFields(key, deadlineMs);
}

function moveDeadlines(database: Database, byMs: number): void {
  if (database.expiringCount === 0 && database.expiringHashCount === 0) return;
  for (const [key, value] of [...database.entries()]) {
    const atMs = database.expiresAtMs(key);
    if (atMs !== null) database.setExpiry(key, atMs + byMs);
    if (!(value instanceof HashValue) || value.expiringCount === 0) continue;
    for (const field of value.fieldList()) {
      const fieldAtMs = value.expiryOf(field);
      if (fieldAtMs !== null) value.loadExpiry(field, Number(fieldAtMs) + byMs);
    }
    database.replaceValue(key, value);
  }
}
