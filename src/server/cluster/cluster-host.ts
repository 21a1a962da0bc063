/**
 * The interfaces through which the cluster state machine uses its node. The state machine has no socket, timer, file,
 * clock or randomness of its own.
 */
import type { RedisVersion } from '../releases/releases.js';
import type { ByteString } from '../resp/byte-string.js';
import type { Random } from '../time/random.js';
import type { BusLink } from './bus/bus-link.js';
import type { ClusterEvent } from './events.js';

/** The current values of the directives that the state machine reads, with the names and units of redis.conf. */
export interface ClusterConfig {
  readonly 'cluster-node-timeout': number;
  readonly 'cluster-ping-interval': number;
  readonly 'cluster-announce-ip': string;
  readonly 'cluster-announce-port': number;
  readonly 'cluster-announce-tls-port': number;
  readonly 'cluster-announce-bus-port': number;
  readonly 'cluster-announce-hostname': string;
  readonly 'cluster-announce-human-nodename': string;
  readonly 'cluster-preferred-endpoint-type': 'ip' | 'hostname' | 'unknown-endpoint';
  readonly 'cluster-require-full-coverage': boolean;
  readonly 'cluster-allow-reads-when-down': boolean;
  readonly 'cluster-allow-pubsubshard-when-down': boolean;
  readonly 'cluster-replica-no-failover': boolean;
  readonly 'cluster-replica-validity-factor': number;
  readonly 'cluster-migration-barrier': number;
  readonly 'cluster-allow-replica-migration': boolean;
  readonly 'cluster-link-sendbuf-limit': number;
  readonly 'tls-cluster': boolean;
  readonly 'tls-replication': boolean;
  readonly port: number;
  readonly 'tls-port': number;
  readonly 'cluster-port': number;
  readonly 'repl-ping-replica-period': number;
  // Optional directives, mostly of newer releases. An absent one has its default value.
  readonly 'cluster-message-gossip-perc'?: number;
  readonly loglevel?: string;
  readonly 'cluster-blacklist-ttl'?: number;
  readonly 'cluster-manual-failover-timeout'?: number;
  readonly 'cluster-announce-client-ipv4'?: string;
  readonly 'cluster-announce-client-ipv6'?: string;
  readonly 'cluster-announce-client-port'?: number;
  readonly 'cluster-announce-client-tls-port'?: number;
  readonly 'availability-zone'?: string;
  readonly 'cluster-config-save-behavior'?: string;
}

/** The data of the node, by slot. */
export interface SlotKeys {
  countKeysInSlot(slot: number): number;
  /** Up to `count` keys of the slot in database 0, oldest first. */
  keysInSlot(slot: number, count: number): ByteString[];
  /** Deletes every key of a slot, and propagates the deletions since 7.2. */
  deleteKeysInSlot(slot: number): number;
  /** The slots from `first` to `last` that hold keys in any database, in order. */
  slotsWithKeys?(first: number, last: number): number[];
  /** Hides the keys of exactly these slots from listings, active expiry and eviction. */
  hideForeignSlots?(slots: ReadonlySet<number>): void;
  /** The number of keys in all databases. */
  totalKeys(): number;
  /** True when the key exists and has not expired. It has no side effects. */
  keyExists(key: ByteString, dbIndex?: number): boolean;
  /** Removes all keys without propagating that. */
  emptyDataset(): void;
}

/** The replication of the node. Offsets in bytes. */
export interface ReplicationApi {
  /** Offset to announce: a master's master_repl_offset, a replica's processed offset (0 when it has neither link nor cached master). */
  offset(): number;
  /** The address of the master that this node replicates, or null. */
  masterAddress(): { readonly host: string; readonly port: number } | null;
  /** True when the link to the master is up (state connected). */
  isMasterLinkUp(): boolean;
  /** Unix ms of the last byte from the master; meaningful while the link is up. */
  lastMasterInteractionMs(): number;
  /** When the link to the master went down, in Unix ms; 0 if it is up or never was. */
  masterLinkDownSinceMs(): number;
  /** Starts replicating from this address. @param knowsStream false rules out a partial resync. */
  replicateFrom(host: string, port: number, knowsStream?: boolean): void;
  /** Stops being a replica: the replication id changes, the old one is kept as second id. */
  stopReplicating(): void;
}

/** What the state machine does to the node's clients. */
export interface ClientsApi {
  /** Manual failover: holds back writes of clients, expiry, eviction and additions to the replication stream until that time. */
  pauseWritesForFailover(untilMs: number): void;
  endFailoverPause(): void;
  /** Delivers a message that came over the bus to local subscribers. */
  deliverPublish(channel: ByteString, payload: ByteString, sharded: boolean): void;
  /** Unsubscribes clients from the shard channels of these slots, with sunsubscribe pushes. */
  dropShardChannels(first: number, last: number): void;
  /** The node gets a new master: blocked clients are disconnected or, since Valkey 9, redirected or left blocked. */
  disconnectBlockedClients(): void;
}

/** Atomic slot migrations of this node (Valkey 9, Redis 8.4). */
export interface SlotMigrationsApi {
  /** Makes the migrations check again who owns their slots, and whether this node is a master. */
  onOwnershipChanged(): void;
  /** Whether this node, as the source, has released the slot, so that a claim succeeds with any epoch. */
  isGranted(slot: number): boolean;
  /** Called before writes are paused for a manual failover. */
  onPause?(cause: 'manual failover'): void;
  /** True while a migration is running. */
  readonly isActive: boolean;
  /** Additional lines for CLUSTER INFO. */
  infoLines?(): readonly string[];
  /** Advances the migrations. The cluster cron calls it, and beforeSleep() on request. */
  proceed(): void;
  /** Moves timestamps after a shift of the clock. */
  shiftTime(byMs: number): void;
}

export interface ClusterHost {
  /** The release the node behaves as; 7.2 by default. */
  readonly version?: RedisVersion;
  readonly random: Random;
  /** The random source for gossip, pings and election delays. Default: `random`. */
  readonly timing?: Random | undefined;
  /** The offset in ms at which whole seconds begin (time/seconds.ts); 0 by default. */
  secondPhaseMs?: number;
  readonly config: ClusterConfig;
  readonly keys: SlotKeys;
  readonly replication: ReplicationApi;
  readonly clients: ClientsApi;
  readonly slotMigrations?: SlotMigrationsApi;
  /** Unix milliseconds, constant while the node handles one input. */
  nowMs(): number;
  /** True when a connection to that address would be refused at once. The cron is woken when that changes. */
  isRefused?(ip: string, busPort: number): boolean;
  /** Opens a bus link, which connects later. @returns null if it fails immediately. */
  connect(ip: string, busPort: number): BusLink | null;
  /**
   * Stores nodes.conf; must be durable on return when `fsync` is set. Throws when it cannot be written.
   * @param write formats the text on demand, because it can be long and may be replaced unread.
   */
  saveNodesConf(write: () => string, fsync: boolean): void;
  log(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void;
  /** Reports something a user may want to see in the timeline. */
  emit(event: ClusterEvent): void;
  /** Another master has taken slots in which this node still has keys. Called before any is deleted. */
  onSlotsLost?(slots: readonly number[], ownerId: string): void;
  /** CLUSTER SETSLOT has been applied, or a migrating slot has a new target. */
  onSlotSet?(slot: number): void;
}
