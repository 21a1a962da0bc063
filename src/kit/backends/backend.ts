/** Where nodes run: in this process, as processes of a real server, in a container, or elsewhere. The test kit sees only this file. */

import type { Abilities, TopologyKind } from '../../api/capabilities.js';
import type { LogLine } from '../../api/types/events.js';
import type { Strict } from '../../base/strict.js';
import type { BusMessage } from '../../server/cluster/bus/message.js';
import type { ClusterState } from '../../server/cluster/cluster-state.js';
import type { AdvertisedAddresses } from '../../server/cluster/describe/endpoint.js';
import type { PreconfiguredState } from '../../server/cluster/membership/formed-view.js';
import type { SlotMigrations } from '../../server/cluster/slots/slot-migrations.js';
import type { KnownCommand } from '../../server/commands/known-command.js';
import type { Session } from '../../server/commands/session.js';
import type { CommandTable } from '../../server/commands/table.js';
import type { Config, ConfigValue } from '../../server/config/config.js';
import type { Identity } from '../../server/io/certificate.js';
import type { NodePorts } from '../../server/io/node-ports.js';
import type { RealTimePump } from '../../server/io/real-time-pump.js';
import type { ModuleName } from '../../server/modules/index.js';
import type { ClientSession } from '../../server/node/clients/client-session.js';
import type { NodeEvent } from '../../server/node/ports.js';
import type { RedisVersion } from '../../server/releases/releases.js';
import type { ByteString } from '../../server/resp/byte-string.js';
import type { Random } from '../../server/time/random.js';
import type { ClientHost, ClientInterceptor } from '../../server/virtual-network/client-link.js';
import type { Network } from '../../server/virtual-network/network.js';
import type { NodeProcess, ProcessState } from '../../server/virtual-network/node-process.js';
import type { NodeProcessOptions } from '../../server/virtual-network/process-options.js';

export interface Backend extends Abilities {
  /** The default release of its nodes. */
  readonly version: RedisVersion;
  /** The optional modules of built-in nodes. */
  readonly modules?: readonly ModuleName[];
  /** The modules that a new node of this release must load. */
  modulesFor?(version: RedisVersion): readonly ModuleName[];
  readonly pump: RealTimePump;
  readonly network: Network;
  readonly random: Random;
  /** Null without TLS. */
  readonly identity: Identity | null;
  /**
   * Opens ports for `count` nodes and creates them, stopped. `plan` gets the addresses at which they reach each other.
   * @param firstPort default: they follow the earlier nodes, or have free ports.
   */
  createNodes(
    count: number,
    plan: (addresses: readonly NodeAddress[]) => readonly NodePlan[],
    firstPort?: number,
  ): Promise<Instance[]>;
  /** Gives each node that is created from now on a made-up IP address of its own. */
  useOwnAddresses?(next: () => string): void;
  /** The nodes have TLS with a certificate that certify() can replace. */
  readonly issuesCertificates?: boolean;
  /**
   * Makes the generated certificate valid for these hosts too, in place of those of the last call.
   * @param chosen nodes whose certificates list only the hosts given here.
   */
  certify?(hosts: readonly string[], chosen: ReadonlyMap<Instance, readonly string[]>): void;
  /** Absent when the nodes run on the virtual clock of `pump`. */
  createTime?(underWay: () => UnderWay | null): BackendTime;
  /** Absent when the nodes are built in, so that the test kit can reset them directly. */
  captureBaseline?(host: BaselineHost): Promise<Baseline>;
  /** Frees the ports and memory of all other instances, which are stopped and will not be used again. */
  retainOnly?(instances: readonly Instance[]): Promise<void>;
  /** Stops the nodes that it started and releases all ports, processes and files. */
  close(): Promise<void>;
}

/** What a backend that starts nodes is created with. */
export interface BackendOptions {
  readonly topology: TopologyKind;
  readonly host: string;
  /** Of the first node; null: free ports. */
  readonly port: number | null;
  readonly seed: number;
  readonly strict?: Strict;
  readonly tls: boolean;
  readonly version: RedisVersion;
  readonly modules?: readonly ModuleName[];
  /** The modules came with an image tag, so a node of a release that cannot load them starts without them. */
  readonly areModulesImplied?: boolean;
  readonly config: Readonly<Record<string, ConfigValue>>;
  readonly files: Readonly<Record<string, Uint8Array>>;
  /** False: the nodes do not know each other at first. */
  readonly formed: boolean;
}

/** The value that the user gave a directive, in any case. Empty if it is not set. */
export function directive(config: BackendOptions['config'], wanted: string): string {
  return String(Object.entries(config).find(([name]) => name.toLowerCase() === wanted)?.[1] ?? '');
}

/** The directives of the user that apply to Sentinels too. */
export function onlyTls(config: BackendOptions['config']): BackendOptions['config'] {
  return Object.fromEntries(Object.entries(config).filter(([name]) => /^tls-/i.test(name)));
}

/** Receives what nodes report. `node` is `host:port`. */
export interface NodeObserver {
  onEvent(entry: { readonly atMs: number; readonly node: string; readonly event: NodeEvent }): void;
  onLog(line: LogLine): void;
}

export interface NodeAddress {
  readonly ip: string;
  readonly port: number;
  /** 0 without cluster mode. */
  readonly busPort: number;
}

/** What distinguishes a new node from the others. */
export interface NodePlan {
  readonly version?: RedisVersion | undefined;
  /** Directives of this node alone. Those of the user take precedence. */
  readonly config?: Readonly<Record<string, ConfigValue>>;
  /** The master to replicate, without cluster mode. It is asked at every start, because failovers change it. */
  readonly replicaOf?: () => NodeAddress | null;
  /** The master to replicate until CONFIG REWRITE has saved its role. */
  readonly firstMaster?: NodeAddress | undefined;
  /** Makes it a Sentinel, which gets only the TLS directives of the user. */
  readonly sentinel?: NodeProcessOptions['sentinel'];
  readonly monitoring?: {
    /** Its id, and the name of the primary that it monitors. A real Sentinel is recognised and polled with them. */
    readonly id: string;
    readonly name: string;
    /** The arguments of its `sentinel` directives, for a start without a rewritten configuration file. */
    directives(): string[];
  };
  /** Renders its nodes.conf. */
  readonly nodesConf?: () => string;
  /** The content of `nodesConf` as state, which saves a built-in node the parsing. */
  readonly preconfigured?: PreconfiguredState | undefined;
  /** The disk of another instance of this backend. Default: a new one. */
  readonly disk?: Disk | undefined;
}

export interface Disk {
  readonly files: readonly string[];
  erase(file: string): void;
}

/** One node on a backend. It keeps its ports and its disk across restarts. */
export interface Instance extends ClientHost {
  readonly version: RedisVersion;
  readonly state: ProcessState;
  readonly ports: NodePorts;
  readonly disk: Disk;
  /** Throws while it is stopped. */
  readonly node: NodeView;
  /** Full access to a node in this process; null for a real server. */
  readonly builtIn: NodeProcess | null;
  interceptor: ClientInterceptor | null;
  connectionInterceptor?: ClientHost['connectionInterceptor'];
  /** Addresses that only clients are given. */
  advertisedAddresses: AdvertisedAddresses | null;
  /** Changes or drops bus messages before the node receives them. */
  busFilter: ((message: BusMessage) => BusMessage | null) | null;
  /** Its cluster identity when it last stopped. */
  lastIdentity: { readonly id: string; readonly isReplica: boolean } | null;
  /** Where other nodes reach it. */
  readonly addressForNodes: NodeAddress;
  /** The arguments of AUTH for the test kit and other nodes; empty without a password. */
  readonly login: readonly ByteString[];
  /** Every command received has been answered, except blocked ones. */
  readonly hasAnswered: boolean;
  /** @param loadingMs the minimum time for which it answers LOADING. */
  start(loadingMs?: number): void;
  /** Resolves when a real server has started, and rejects if it could not. */
  settled?(): Promise<void>;
  /** A real server closes its sockets before its exit is reported, as after SHUTDOWN. From then on, this marks it as stopped. */
  noticeExit?(): Promise<void>;
  /** Aborts a SHUTDOWN that waits for replicas, on a real server that this process has started. */
  abortShutdown?(): Promise<void>;
  /** Set while a real server loads slowly because of `loadingMs`. It loads the rest at full speed. */
  readonly finishLoading?: (() => Promise<void>) | undefined;
  kill(): void;
  /** Asks a server that this process did not start to exit. @returns null when kill() is enough. */
  shutDown(): Promise<void> | null;
  pause(): void;
  /** The paused node counts as running from now on, but handles nothing until resume(). */
  beginResume?(): void;
  resume(): void;
  /**
   * Makes the next start load the data that it has now, or had when it stopped.
   * @param isForOneStart without save points, its RDB file is as before once that start has loaded the data.
   */
  saveData(isForOneStart?: boolean): void;
  /** Deletes its nodes.conf, or the state of a Sentinel. It must be stopped. */
  loseIdentity(): void;
  /** What a real Sentinel knew at the last poll; undefined if it does not monitor its primary. */
  readonly sentinelView?: SentinelView | undefined;
  /** Called after each poll of a real server. */
  onPolled?: () => void;
  /** The databases in which a real server has keys. */
  readonly filledDatabases?: readonly number[];
  /** Runs `work` while a real server holds back writes. Does nothing if the server does not allow CLIENT PAUSE. */
  whileWritesPaused?(work: () => Promise<void>): Promise<void>;
  /** Those of the slots in which it has keys. */
  filledSlots(slots: readonly number[]): Promise<ReadonlySet<number>>;
  /** Up to `most` keys of a slot that is being migrated. */
  keysInSlot(slot: number, most: number): ByteString[];
  /** The keys of database 0. */
  keyNames(): Promise<readonly ByteString[]>;
  /** Polls a real server for the number of its keys; 0 if it does not reply. */
  countKeys?(): Promise<number>;
}

/** What can be read synchronously from a running node. For a real server it is the state at the last poll. */
export interface NodeView {
  readonly isReplica: boolean;
  /** Null without cluster mode. */
  readonly cluster: { readonly state: ClusterState } | null;
  readonly replication: {
    offset(): number;
    isMasterLinkUp(): boolean;
    /** Whether a real server is carrying out FAILOVER or CLUSTER FAILOVER. */
    isFailingOver?(): boolean;
    masterAddress(): { readonly host: string; readonly port: number } | null;
    /** The `replica-priority` of a real replica, which `config` lacks. */
    priority?(): number;
    /** Of a real master: the bytes of pings and hellos that its relay still holds for that replica. */
    heartbeatBytesInFlightTo?(replica: string): number;
  };
  /** Null if its release has no atomic slot migration. */
  readonly slotMigrations: Pick<SlotMigrations, 'family' | 'latestOf'> | null;
  readonly config: Pick<Config, 'values'>;
  readonly commands: Pick<CommandTable, 'get' | 'resolve'>;
  readonly sessions: ReadonlyMap<number, ClientSession>;
  readonly blockedOnKeys: {
    readonly waiters: readonly {
      readonly session: Session;
      readonly command: KnownCommand;
      readonly wait: { readonly keys: readonly ByteString[] };
    }[];
  };
}

/** What a Sentinel knows about one primary. Nodes are identified by the port of their `addressForNodes`. */
export interface SentinelView {
  /** The port that it gives to clients. */
  readonly primaryPort: number;
  readonly configEpoch: number;
  readonly quorum: number;
  readonly downAfterMs: number;
  readonly isFailingOver: boolean;
  /** As SENTINEL MASTER names it, such as `wait_promotion`; null without a failover. */
  readonly failoverState: string | null;
  readonly isOdown: boolean;
  readonly isTilted: boolean;
  /** Only for built-in Sentinels. */
  readonly failoverTimeoutMs?: number;
  /** A built-in Sentinel has attempted a failover, or voted in one, too recently to start another. */
  readonly postponesFailover?: boolean;
  /** The port of the replica that a built-in Sentinel would promote now. */
  preferredPort?(): number | undefined;
  /** A built-in Sentinel lists a replica by this hostname, whichever address it has resolved it to so far. */
  hasReplicaNamed?(hostname: string): boolean;
  /** A data node or another Sentinel. A data node counts as connected once it has replied to INFO. */
  peerAt(port: number): PeerView | undefined;
}

interface PeerView {
  readonly isDown: boolean;
  /** The Sentinel has not resolved the peer's hostname to its new address since reschedule(). Only for built-in Sentinels. */
  readonly isAtOldAddress?: boolean;
  readonly isConnected: boolean;
  /** The time since its last valid reply to PING. */
  readonly silentMs: number;
  readonly priority: number;
  /** The error with which it refuses the login of a built-in Sentinel. */
  readonly refusal?: string | null;
}

/** How time passes for the nodes. */
export interface BackendTime {
  readonly nowMs: number;
  /** The default timeout of waits for clients, in real time. */
  readonly patienceMs: number;
  advanceBy(durationMs: number, timers: SteppedTimers | null, skipsIdle: boolean): Promise<void>;
  /** @returns whether the condition held within the limit. */
  advanceUntil(
    condition: () => boolean | Promise<boolean>,
    limitMs: number,
    timers: SteppedTimers | null,
  ): Promise<boolean>;
  /** Resolves when the sockets are quiet and the views of the nodes are current. */
  settle(): Promise<void>;
  /** Makes `nowMs` the time of the real servers again, which advance() did not move. */
  forgetSkippedTime?(): void;
}

/** The test's fake timers, which advance together with the nodes. */
export interface SteppedTimers {
  advance(ms: number): Promise<void>;
  /** The same without a turn of the event loop, for a stretch in which none of them is due. */
  skip(ms: number): void;
  /** Null: none is pending. Undefined: unknown. */
  msToNext(): number | null | undefined;
}

/** Something in progress that depends on time, other than TTLs. */
export interface UnderWay {
  readonly words: string;
  /** It ends soon without help. */
  readonly isPassing: boolean;
  /** How long that can take, if it is more than ten seconds. */
  readonly withinMs?: number;
}

/** The state of the nodes after the start, to which reset() returns. */
export interface Baseline {
  /** Called after all faults have ended and the original members are back. */
  restore(): Promise<void>;
}

export interface BaselineNode {
  readonly instance: Instance;
  readonly role: 'master' | 'replica';
  command(...args: readonly string[]): Promise<unknown>;
  kill(): Promise<void>;
}

export interface BaselineHost<Node extends BaselineNode = BaselineNode> {
  readonly nodes: readonly Node[];
  assertRunning(): void;
  settle(): Promise<void>;
  /** Reopens the ports of the stopped nodes, starts them and waits until they are ready. */
  startNodes(): Promise<void>;
  /** Waits until the nodes are as healthy as they were after the start. */
  untilReady(): Promise<void>;
}
