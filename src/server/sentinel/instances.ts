/** What a Sentinel knows about a primary, its replicas and the other Sentinels that monitor it. A timestamp of 0 is unset. */
import type { ByteString } from '../resp/byte-string.js';
import type { InstanceAddress } from './address.js';
import { InstanceLink, type ReplyHandler } from './link.js';
import type { Periods } from './settings.js';

export type DataNode = MonitoredPrimary | MonitoredReplica;
export type MonitoredInstance = DataNode | PeerSentinel;

abstract class Monitored {
  abstract readonly primary: MonitoredPrimary;
  readonly name: ByteString;
  address: InstanceAddress;
  link: InstanceLink;
  runId: string | null = null;
  /** Subjectively down: in the opinion of this Sentinel. */
  isSdown = false;
  sdownAtMs = 0;
  helloSentAtMs: number;
  sentScriptKill = false;
  #isReleased = false;

  constructor(name: ByteString, address: InstanceAddress, link: InstanceLink, nowMs: number) {
    this.name = name;
    this.address = address;
    this.link = link;
    this.helloSentAtMs = nowMs;
  }

  /** Applies `sentinel rename-command`. */
  renamed([name = '', ...args]: readonly ByteString[]): ByteString[] {
    return [this.primary.renamedCommands.get(name.toLowerCase())?.[1] ?? name, ...args];
  }

  /** Sends commands, with any renames applied. @returns false if there is no connection. */
  send(commands: readonly (readonly ByteString[])[], onReply?: ReplyHandler): boolean {
    const connection = this.link.commands;
    if (connection?.isOpen !== true) return false;
    connection.send(
      commands.map((argv) => this.renamed(argv)),
      (reply) => {
        if (!this.#isReleased) onReply?.(reply);
      },
    );
    return true;
  }

  /** Stops handling this instance's replies, and closes its link unless another instance shares it. */
  release(): void {
    this.#isReleased = true;
    if (--this.link.users === 0) this.link.close();
  }
}

abstract class MonitoredDataNode extends Monitored {
  /** The last reply to INFO. */
  info: ByteString | null = null;
  infoAtMs = 0;
  reportedRole: 'master' | 'slave' | null;
  reportedRoleAtMs: number;
  /**
   * Whether the node's own FAILOVER command is in progress; null if unknown. Only Valkey 9 and later read it from INFO.
   */
  isInOwnFailover: boolean | null = null;
  ownFailoverChangedAtMs: number;

  constructor(name: ByteString, address: InstanceAddress, role: 'master' | 'slave', nowMs: number) {
    super(name, address, new InstanceLink(true, nowMs), nowMs);
    this.reportedRole = role;
    this.reportedRoleAtMs = nowMs;
    this.ownFailoverChangedAtMs = nowMs;
  }
}

export interface Failover {
  /** `forced` needs no votes. `coordinated` lets the old primary hand over with its FAILOVER command. */
  readonly mode: 'automatic' | 'forced' | 'coordinated';
  readonly epoch: number;
  /** The failover state, as SENTINEL MASTER names it. */
  state:
    | 'wait_start'
    | 'select_slave'
    | 'send_slaveof_noone'
    | 'wait_promotion'
    | 'reconf_slaves'
    | 'update_config';
  stateAtMs: number;
  promoted: MonitoredReplica | null;
}

export class MonitoredPrimary extends MonitoredDataNode {
  readonly kind = 'master';
  readonly primary: MonitoredPrimary = this;
  /** The replicas, by `host:port`. */
  readonly replicas = new Map<string, MonitoredReplica>();
  /** The other Sentinels, by ID. */
  readonly sentinels = new Map<string, PeerSentinel>();
  /** The `sentinel rename-command` entries, by their lower-case original name. */
  readonly renamedCommands = new Map<string, readonly [from: ByteString, to: ByteString]>();
  quorum: number;
  downAfterMs: number;
  failoverTimeoutMs: number;
  parallelSyncs = 1;
  rebootDownAfterMs = 0;
  authUser = '';
  authPassword = '';
  configEpoch = 0;
  /** Objectively down: a quorum agrees. */
  isOdown = false;
  odownAtMs = 0;
  /** When a restart of the primary was noticed, if master-reboot-down-after-period is set; 0 once it answers PONG. */
  rebootAtMs = 0;
  /** The ID of the Sentinel that this one last voted for. */
  leader: string | null = null;
  leaderEpoch = 0;
  failover: Failover | null = null;
  /** When this Sentinel last tried a failover or voted for another Sentinel, plus a random delay. */
  failoverStartMs = 0;
  hasLoggedDelay = false;

  constructor(name: ByteString, address: InstanceAddress, quorum: number, periods: Periods, nowMs: number) {
    super(name, address, 'master', nowMs);
    this.quorum = quorum;
    this.downAfterMs = periods['default-down-after'];
    this.failoverTimeoutMs = periods['default-failover-timeout'];
  }

  /**
   * The address for clients. The Sentinel that leads a failover gives out the new one as soon as it has seen the
   * promotion.
   */
  get currentAddress(): InstanceAddress {
    const { failover } = this;
    const isPromoted = failover?.state === 'reconf_slaves' || failover?.state === 'update_config';
    return (isPromoted ? failover.promoted?.address : undefined) ?? this.address;
  }

  get instances(): MonitoredInstance[] {
    return [this, ...this.replicas.values(), ...this.sentinels.values()];
  }

  /**
   * Adds a replica. As in Redis, one that is known under another name can be listed twice.
   * @returns null if it is known already.
   */
  addReplica(address: InstanceAddress, nowMs: number): MonitoredReplica | null {
    if (this.replicas.has(address.name)) return null;
    const isAtOtherPort = ({ host, port }: InstanceAddress): boolean =>
      host === address.host && port !== address.port;
    // Also compare addresses: a name can change to an IP after the first connection, and two ports can lead to one
    // node.
    for (const { address: known } of this.replicas.values())
      if ((known.resolvesLate || address.resolvesLate || isAtOtherPort(known)) && known.equals(address))
        return null;
    const replica = new MonitoredReplica(this, address, nowMs);
    this.replicas.set(replica.name, replica);
    return replica;
  }

  /** Forgets another Sentinel. @returns false if it was not known. */
  removeSentinel(id: string): boolean {
    this.sentinels.get(id)?.release();
    return this.sentinels.delete(id);
  }

  /** Forgets the replicas, the failure state and any failover. Settings, epochs and other Sentinels stay. */
  reset(nowMs: number): void {
    for (const replica of this.replicas.values()) replica.release();
    this.replicas.clear();
    this.link.reset(nowMs);
    this.isSdown = false;
    this.isOdown = false;
    this.sentScriptKill = false;
    this.rebootAtMs = 0;
    this.leader = null;
    this.failover = null;
    this.failoverStartMs = 0;
    this.runId = null;
    this.reportedRole = 'master';
    this.reportedRoleAtMs = nowMs;
  }
}

export class MonitoredReplica extends MonitoredDataNode {
  readonly kind = 'slave';
  readonly primary: MonitoredPrimary;
  /** The replica's master, according to its INFO. */
  masterHost: string | null = null;
  masterPort = 0;
  masterChangedAtMs: number;
  isMasterLinkUp = false;
  masterLinkDownMs = 0;
  priority = 100;
  offset = 0;
  isAnnounced = true;
  /** The replica's progress in switching to the promoted replica. */
  reconfiguration: 'sent' | 'inprog' | 'done' | null = null;
  reconfigurationSentAtMs = 0;

  constructor(primary: MonitoredPrimary, address: InstanceAddress, nowMs: number) {
    super(address.name, address, 'slave', nowMs);
    this.primary = primary;
    this.masterChangedAtMs = nowMs;
  }

  get isPromoted(): boolean {
    return this.primary.failover?.promoted === this;
  }

  replicates(address: InstanceAddress): boolean {
    return this.masterHost !== null && address.is(this.masterHost, this.masterPort);
  }
}

/** Another Sentinel. Its name is its ID. */
export class PeerSentinel extends Monitored {
  readonly kind = 'sentinel';
  readonly primary: MonitoredPrimary;
  helloAtMs: number;
  /** When this peer last answered IS-MASTER-DOWN-BY-ADDR. */
  answeredAtMs: number;
  saysPrimaryIsDown = false;
  leader: string | null = null;
  leaderEpoch = 0;

  constructor(primary: MonitoredPrimary, id: string, address: InstanceAddress, nowMs: number) {
    super(id, address, new InstanceLink(false, nowMs), nowMs);
    this.primary = primary;
    this.runId = id;
    this.helloAtMs = nowMs;
    this.answeredAtMs = nowMs;
  }
}
