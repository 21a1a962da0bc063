/** A primary, its replicas and the Sentinels that watch them. The test kit only reads what the Sentinels have decided. */
import type { ClusterLogEntry } from '../../../api/types/events.js';
import { type ActivityInProgress, configuredDirective, type SentinelView } from '../../backends/backend.js';
import type { Kit } from '../../components/kit.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import {
  type HealthCondition,
  type HeartbeatSkipper,
  READY_TIMEOUT_MS,
  type Topology,
} from '../../components/topology.js';
import { natRule } from '../../routing-rules/nat.js';
import { withoutCutOffPrimary } from '../cut-off.js';
import { syncProblem, syncReplicasNow } from '../replication.js';
import { failoverObstacle, failoverTimeoutAdvice } from './failover-obstacle.js';
import { MemberList } from './member-list.js';
import type { GroupSettings } from './sentinel-config.js';
import { SentinelHeartbeats } from './sentinel-heartbeats.js';
import { SentinelNode } from './sentinel-node.js';
import { sentinelViewOf } from './sentinel-view.js';

/**
 * How long a group may take to settle. That is longer than TILT, and than a manual failover takes to convert
 * the old primary.
 */
const SETTLING_MS = 35_000;

export class SentinelTopology implements Topology {
  readonly kind = 'sentinel';
  readonly heartbeats: HeartbeatSkipper;
  readonly shape: GroupSettings;
  readonly memberList: MemberList;
  readonly dataNodes: readonly TestNode[];
  readonly sentinels: readonly SentinelNode[];
  readonly #kit: Kit;
  /**
   * The primary with the highest config epoch that any Sentinel has reported. It is remembered even if that
   * Sentinel stops. Null until the first failover.
   */
  #newest: { readonly primary: TestNode; readonly epoch: number } | null = null;
  /** The master with which each node last synchronized, if that has changed since the start. */
  readonly #lastMasters = new Map<TestNode, TestNode>();

  constructor(kit: Kit, shape: GroupSettings) {
    this.#kit = kit;
    this.shape = shape;
    this.memberList = new MemberList(kit, shape, this);
    this.dataNodes = this.memberList.dataNodes;
    this.sentinels = this.memberList.sentinels;
    kit.rules.push(natRule((host, port) => kit.addresses.isMapped(host, port)));
    this.heartbeats = new SentinelHeartbeats(kit);
    kit.log.onEvent((entry) => this.#onEvent(entry));
  }

  get primary(): TestNode {
    return this.#newest?.primary ?? (this.dataNodes[0] as TestNode);
  }

  get endpoint(): { readonly port: number; readonly primary: TestNode } {
    return { port: this.primary.port, primary: this.primary };
  }

  get seeds(): Topology['seeds'] {
    return this.sentinels.map(({ address }) => address);
  }

  get variables(): Readonly<Record<string, string>> {
    return {
      REDIS_SENTINELS: this.sentinels.map(({ name }) => name).join(','),
      REDIS_SENTINEL_NAME: this.shape.name,
    };
  }

  /** Creates and starts the nodes. */
  async form(): Promise<void> {
    await this.memberList.create();
    this.memberList.publishAddresses(this.#kit.members);
    await this.start();
  }

  /** What a Sentinel knows about the group; undefined if it is stopped or no longer monitors it. */
  viewOf(sentinel: TestNode): SentinelView | undefined {
    return sentinelViewOf(sentinel.backendNode, this.shape.name, this.#kit.hostnames);
  }

  /** The data node that a Sentinel gives to clients. */
  namedBy(sentinel: TestNode): TestNode | undefined {
    return this.#nodeAt(this.viewOf(sentinel)?.primaryPort);
  }

  problem(condition: HealthCondition, mayLag?: (replica: TestNode) => boolean): string | null {
    const symptom = this.#symptom(condition, [], mayLag);
    const cause = symptom !== null && condition === 'ok' ? failoverObstacle(this.#kit, this) : null;
    return cause === null ? symptom : `${symptom}: ${cause}`;
  }

  longerWait(condition: HealthCondition, limitMs: number): string | undefined {
    if (condition === 'in-sync') return undefined;
    return failoverTimeoutAdvice(this.#kit, this, this.shape.failoverTimeoutMs, limitMs);
  }

  holds(condition: HealthCondition): boolean {
    return (condition !== 'ok' || this.primary.state === 'running') && this.#symptom(condition) === null;
  }

  /**
   * Describes how the condition fails; null if it holds.
   * @param unreachable the nodes that the Sentinels are not expected to reach.
   */
  #symptom(
    condition: HealthCondition,
    unreachable: readonly TestNode[] = [],
    mayLag?: (replica: TestNode) => boolean,
  ): string | null {
    if (condition === 'in-sync') return syncProblem(this.dataNodes);
    const { primary } = this;
    const { members } = this.#kit;
    const counted =
      condition === 'ok' ? withoutCutOffPrimary(this.#kit, primary, (node) => this.isCutOff(node)) : members;
    const counts = (node: TestNode): boolean =>
      node.state === 'running' && (counted === members || counted.includes(node));
    const watching = this.sentinels.filter(counts);
    for (const sentinel of watching) {
      const view = this.viewOf(sentinel);
      if (view === undefined) return `the Sentinel ${sentinel.name} does not monitor ${this.shape.name}`;
      if (view.isFailingOver) return `the Sentinel ${sentinel.name} is attempting a failover`;
      if (this.#nodeAt(view.primaryPort) !== primary)
        return `the Sentinel ${sentinel.name} does not name ${primary.name} as the primary`;
    }
    const replicas = this.dataNodes.filter((node) => node !== primary && counts(node));
    const stray = replicas.find(({ master }) => master !== primary);
    if (stray !== undefined) {
      const isUnknown =
        this.#kit.hostnames.addresses.areOwn && this.shape.domain === null && stray.process.machine > 0;
      const remedy = isUnknown
        ? '. After reschedule(), the Sentinels may not know its new address. Send it REPLICAOF with the address of the primary'
        : '';
      return `${stray.name} does not replicate the primary ${primary.name}${remedy}`;
    }
    if (condition === 'converged') return null;
    if (primary.state !== 'running')
      return `the primary ${primary.name} is ${primary.state}, and the Sentinels have not replaced it (${watching.length} of ${this.sentinels.length} run, the quorum is ${this.shape.quorum})`;
    if (watching.length === 0) return 'no Sentinel is running';
    if (primary.role === 'replica') return `the primary ${primary.name} has become a replica`;
    if (primary.backendNode.builtIn?.node.loading === true)
      return `the primary ${primary.name} is loading its data`;
    for (const sentinel of watching) {
      const unseen = [primary, ...replicas].find(
        (node) => !this.reaches(sentinel, node) && !unreachable.includes(node),
      );
      if (unseen !== undefined) return this.#noContact(sentinel, unseen);
      // Detect a Sentinel that is still connected to a node's address from before reschedule(). Skip this
      // with the option `ownAddresses`, where reaches() has already checked it. A Sentinel then retries old
      // addresses forever, so it would always have a lost connection.
      if (!this.#kit.hostnames.addresses.areOwn && this.#kit.network.hasLostConnection(sentinel.name))
        return `the Sentinel ${sentinel.name} still uses the old address of a rescheduled node`;
    }
    if (this.isCutOff(primary))
      return `the primary ${primary.name} is cut off from the Sentinels, which have not replaced it`;
    return syncProblem(replicas.filter((node) => !mayLag?.(node)));
  }

  /** Whether partitions separate the node from enough Sentinels to declare it down, or from all that run. */
  isCutOff(node: TestNode): boolean {
    const { links } = this.#kit;
    if (!links.isCutting) return false;
    const running = this.sentinels.filter(({ state }) => state === 'running');
    const missing = running.filter((sentinel) => links.separates('replication', sentinel, node)).length;
    return missing > 0 && missing >= Math.min(this.shape.quorum, running.length);
  }

  #noContact(sentinel: TestNode, node: TestNode): string {
    const symptom = `the Sentinel ${sentinel.name} has no contact with ${node.name}`;
    const seen = this.viewOf(sentinel)?.peerAt(node.backendNode.addressForNodes.port);
    const remedy = 'Set auth-user and auth-pass in sentinelConfig: { sentinel: [...] }.';
    if (seen?.refusal != null) return `${symptom}, which refuses its login (${seen.refusal}). ${remedy}`;
    const cause = node === this.primary ? null : this.memberList.announcementProblem(node);
    if (cause !== null) return `${symptom}: ${cause}`;
    // A real Sentinel does not report why its connection was closed, so a refused login is suggested if the
    // nodes have ACL users.
    const hasUsers = ['user', 'aclfile'].some((name) => configuredDirective(this.shape.config, name) !== '');
    return node.backendNode.builtIn === null && hasUsers
      ? `${symptom}, which may refuse its login (see its ACL LOG). ${remedy}`
      : symptom;
  }

  failureDetection(): { option: string; ms: number } {
    return { option: 'downAfter', ms: this.shape.downAfterMs };
  }

  whatIsPending(): ActivityInProgress | null {
    const { primary, sentinels, shape } = this;
    const watching = sentinels.filter(({ isRunning }) => isRunning);
    const canFailOver =
      watching.length >= Math.max(shape.quorum, (sentinels.length >> 1) + 1) &&
      primary.replicas.some(({ isRunning }) => isRunning);
    if (!primary.isRunning && !canFailOver)
      return { description: `${primary.name} is stopped`, isTransient: false };
    const description =
      watching.length === 0
        ? syncProblem(this.dataNodes)
        : (this.problem('ok') ?? watching.map((one) => this.#unsettled(one)).find((text) => text !== null));
    return description == null ? null : { description, isTransient: true, withinMs: SETTLING_MS };
  }

  remember(): void {
    this.#kit.addresses.remember();
  }

  async restore(): Promise<void> {
    // Roles need no separate step, because they are in the configuration files, which are restored with the
    // disks.
    await this.memberList.restore();
    this.memberList.publishAddresses(this.#kit.members);
  }

  async start(): Promise<void> {
    this.#newest = null;
    this.#lastMasters.clear();
    this.#kit.startNodes(this.dataNodes);
    const builtIn = this.dataNodes.flatMap(({ backendNode }) => backendNode.builtIn ?? []);
    if (builtIn.length > 0) syncReplicasNow(this.#kit.clockController, builtIn);
    // Wait until the replicas are in sync, because a Sentinel that saw one unsynchronized would keep that
    // view for ten seconds.
    else await this.#kit.time.waitFor('in-sync', { timeout: READY_TIMEOUT_MS });
    this.#kit.startNodes(this.sentinels);
    await this.untilReady();
  }

  async untilReady(): Promise<void> {
    const { time } = this.#kit;
    // Do not wait for replicas or Sentinels that announce a wrong address. A real Sentinel group also starts
    // despite that mistake, which shows only in a failover.
    const unreachable = this.#kit.members.filter(
      (node) => node !== this.primary && this.memberList.announcementProblem(node) !== null,
    );
    if (unreachable.length === 0) await time.waitFor('ok', { timeout: READY_TIMEOUT_MS });
    else
      await time.waitFor(() => this.#symptom('ok', unreachable) === null, {
        timeout: READY_TIMEOUT_MS,
        what: 'the Sentinels to connect to the primary',
      });
    const knowsOthers = (sentinel: TestNode): boolean =>
      this.sentinels.every(
        (other) => other === sentinel || this.reaches(sentinel, other) || unreachable.includes(other),
      );
    await time.waitFor(() => this.sentinels.every(knowsOthers), {
      timeout: READY_TIMEOUT_MS,
      what: 'the Sentinels to connect to each other',
    });
  }

  idOf(node: TestNode): string {
    return this.memberList.idOf(node);
  }

  onFilesLost(node: TestNode): void {
    if (node instanceof SentinelNode) this.memberList.forgetState(node);
  }

  onPolled(node: TestNode): void {
    if (node instanceof SentinelNode) this.#notePromotion();
    else this.#noteMaster(node);
  }

  isReplica(node: TestNode): boolean {
    return node.isRunning
      ? node.backendNode.node.isReplica
      : node !== this.primary && this.dataNodes.includes(node);
  }

  masterIdOf(node: TestNode): string | undefined {
    if (node.isRunning) return this.#kit.hostnames.masterOf(node)?.id;
    return this.isReplica(node) ? this.primary.id : undefined;
  }

  slotsOf(): [] {
    return [];
  }

  /** No node claims slots: every key belongs to the primary. */
  epochOfClaim(): null {
    return null;
  }

  ownerByGossip(): TestNode {
    return this.primary;
  }

  #nodeAt(port: number | undefined): TestNode | undefined {
    return this.dataNodes.find(({ backendNode }) => backendNode.addressForNodes.port === port);
  }

  /** Whether the Sentinel is connected to the node, has its INFO and does not consider it down. */
  reaches(sentinel: TestNode, node: TestNode): boolean {
    const seen = this.viewOf(sentinel)?.peerAt(node.backendNode.addressForNodes.port);
    return seen?.isConnected === true && !seen.isDown;
  }

  /** What a Sentinel of a healthy group has yet to do; null if nothing. */
  #unsettled(sentinel: TestNode): string | null {
    const view = this.viewOf(sentinel);
    if (view?.isTilted === true) return `the Sentinel ${sentinel.name} is in TILT`;
    const stopped = this.#kit.members.find(
      ({ isRunning, backendNode }) =>
        !isRunning && view?.peerAt(backendNode.addressForNodes.port)?.isDown === false,
    );
    return stopped === undefined ? null : `the failure of ${stopped.name} has not been detected`;
  }

  /**
   * Derives promotions and changes of master from Sentinel and replication events, and logs them as the other
   * topologies do.
   */
  #onEvent({ node: name, event }: ClusterLogEntry): void {
    if (event.kind === 'sentinel' && ['+promoted-slave', '+switch-master'].includes(event.event))
      this.#notePromotion();
    if (event.kind === 'sentinel' && ['+sentinel', '+sentinel-address-switch'].includes(event.event))
      for (const sentinel of this.sentinels) this.memberList.containAddress(sentinel);
    if (event.kind !== 'sync-started' && event.kind !== 'partial-resync') return;
    const node = this.dataNodes.find((one) => one.name === name);
    if (node === undefined) return;
    this.memberList.containAddress(node);
    this.#noteMaster(node);
  }

  #noteMaster(node: TestNode): void {
    const { name, master } = node;
    if (master === null || master === (this.#lastMasters.get(node) ?? this.dataNodes[0])) return;
    this.#lastMasters.set(node, master);
    this.#kit.record(name, { kind: 'became-replica', of: master.id });
  }

  #notePromotion(): void {
    for (const sentinel of this.sentinels) {
      const former = this.primary;
      const primary = this.namedBy(sentinel);
      const epoch = this.viewOf(sentinel)?.configEpoch ?? 0;
      if (primary === undefined || primary === former || epoch <= (this.#newest?.epoch ?? 0)) continue;
      this.#newest = { primary, epoch };
      this.#lastMasters.set(primary, primary);
      this.#kit.record(primary.name, { kind: 'promoted', epoch, slotCount: 0, formerMaster: former.id });
    }
  }
}
