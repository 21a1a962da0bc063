/** One node's view of the cluster (clusterState of Redis). Plain data; the state machine applies the rules. */

import { DEFAULT_VERSION, type RedisVersion } from '../releases/releases.js';
import { since } from '../releases/since.js';
import type { Random } from '../time/random.js';
import { wholeSeconds } from '../time/seconds.js';
import { BusTraffic } from './bus/bus-traffic.js';
import type { PingExtensions } from './bus/message.js';
import { BUS_MESSAGE_TYPES, type BusMessageType } from './bus/message.js';
import type { ClusterHost } from './cluster-host.js';
import type { BusLink, ClusterNode } from './membership/cluster-node.js';
import type { NodeDescription } from './membership/node-description.js';
import { NodeTable } from './membership/node-table.js';
import type { ReplicaCounts } from './shards/replica-counts.js';
import { SlotTable } from './slots/slot-table.js';

const startsWithSizeZero = since({ redis: '7.4.0', valkey: '7.2.6' });

/** Work to do before the node waits for its next input, and before anything it queued is sent. */
export const BeforeSleepFlag = {
  HANDLE_FAILOVER: 1,
  UPDATE_STATE: 2,
  SAVE_CONFIG: 4,
  FSYNC_CONFIG: 8,
  HANDLE_MANUAL_FAILOVER: 16,
  /** Broadcast a PONG once the configuration is saved. */
  BROADCAST: 32,
  HANDLE_SLOT_MIGRATION: 64,
} as const;

/** The current or last election of this replica (specification, "Replica election and promotion"). */
export interface ElectionState {
  /** When this replica asks, or asked, for votes; 0 if no election is scheduled. */
  timeMs: number;
  votes: number;
  sent: boolean;
  rank: number;
  /** The rank of this replica's master among failed masters (Valkey 8.1). */
  failedMasterRank: number;
  epoch: number;
  /** Why the replica's last attempt to fail over has stalled, for the rate-limited log line. */
  stalledReason: CantFailoverReason;
  stalledLoggedAtMs: number;
}

/** What keeps a replica from failing over; 'none' if no failover is needed or allowed. */
export type CantFailoverReason = 'none' | 'data-age' | 'waiting-delay' | 'expired' | 'waiting-votes';

/** A manual failover in progress, on either side. */
export interface ManualFailoverState {
  /** When the manual failover times out; 0 if none is running. */
  endMs: number;
  /** On the master: the replica that requested the failover. */
  replica: ClusterNode | null;
  /** On the replica: the master's final offset; -1 until it is known. */
  masterOffset: number;
  /** On the replica: the election may start. */
  canStart: boolean;
}

export class ClusterState {
  readonly host: ClusterHost;
  /** The release this node behaves as. */
  readonly version: RedisVersion;
  readonly timing: Random;
  readonly nodes: NodeTable;
  readonly slots = new SlotTable();
  readonly myself: ClusterNode;
  currentEpoch = 0;
  lastVoteEpoch = 0;
  ok = false;
  /** The number of masters with slots, as of the last state update. */
  size = 1;
  readonly election: ElectionState = {
    timeMs: 0,
    votes: 0,
    sent: false,
    rank: 0,
    failedMasterRank: 0,
    epoch: 0,
    stalledReason: 'none',
    stalledLoggedAtMs: 0,
  };
  readonly manualFailover: ManualFailoverState = {
    endMs: 0,
    replica: null,
    masterOffset: -1,
    canStart: false,
  };
  /** The pending work, as a bit mask of `BeforeSleepFlag`. */
  todo = 0;
  cronIteration = 0;
  /** The links whose connection was refused in this cron run. */
  readonly refusedLinks: BusLink[] = [];
  /** The number of PFAIL nodes in the cron's last pass. */
  pfailCount = 0;
  /** The value of NodeTable.changes when the cron last checked all nodes for links; -1 forces a check. */
  reconnectedAt = -1;
  /** The cached replica counts, and the value of NodeTable.changes when they were taken. */
  census: { readonly at: number; readonly count: ReplicaCounts } | null = null;
  /** The interval with which the cron last scheduled its checks of healthy nodes. */
  watchedWithMs = 0;
  /** When the cron last checked nodes. The schedule is invalid if the clock was set back. */
  watchedAtMs = 0;
  /** When the cluster state was first computed after the start; 0 until then. */
  firstStateUpdateMs = 0;
  lastMinorityMs = 0;
  /** Why the cluster is down, which Valkey logs since 8.1. */
  failReason: 'coverage' | 'minority' | null = null;
  /** Whether this node has been up long enough to vote (Valkey 9.1). */
  mayVote = false;
  readonly messagesSent: Record<BusMessageType, number> = emptyCounters();
  readonly messagesReceived: Record<BusMessageType, number> = emptyCounters();
  /** The bus traffic, which Valkey 9.1 reports. */
  traffic = new BusTraffic();
  linksOverBufferLimit = 0;
  /** The last applied cluster-announce-ip; '' if none. */
  announcedIp = '';
  /** Messages of this type are counted but not processed (DEBUG DROP-CLUSTER-PACKET-FILTER). */
  droppedType: BusMessageType | 'all' | null = null;
  /** Whether dropping a packet also closes its link (Valkey's DEBUG CLOSE-CLUSTER-LINK-ON-PACKET-DROP). */
  closesLinkOnDrop = false;
  /** DEBUG DISABLE-CLUSTER-RANDOM-PING and DISABLE-CLUSTER-RECONNECTION of Valkey. */
  skipsRandomPings = false;
  skipsReconnects = false;
  /** DEBUG SLOTMIGRATION PREVENT-PAUSE and PREVENT-FAILOVER of Valkey. */
  preventsMigrationPause = false;
  preventsMigrationFailover = false;
  /** Pings, pongs and meets built so far. */
  pingsBuilt = 0;
  /** Cached ping extensions, used while this node's description is unchanged and its blacklist is empty. */
  announced: { readonly description: NodeDescription; readonly extensions: PingExtensions } | null = null;
  /** The counter that supplies ClusterNode.shardOrder. */
  shardJoins = 0;
  /** Set when nodes.conf could not be written: the node has to stop. */
  fatalError: string | null = null;
  saveFailureLoggedAtS = 0;

  constructor(host: ClusterHost, myself: ClusterNode) {
    this.host = host;
    this.timing = host.timing ?? host.random;
    this.version = host.version ?? DEFAULT_VERSION;
    if (startsWithSizeZero(this.version)) this.size = 0;
    this.myself = myself;
    this.nodes = new NodeTable(host, myself.rows);
    this.nodes.add(myself);
  }

  /** The master of my shard: myself, or my master when it is known. */
  get myMaster(): ClusterNode | null {
    return this.myself.isMaster ? this.myself : this.myself.replicaOf;
  }

  /** The number of votes or failure reports that is a majority of the masters with slots. */
  get quorum(): number {
    return Math.floor(this.size / 2) + 1;
  }

  /** Converts a time to the whole seconds that Redis uses for gossip and some timeouts. */
  seconds(timeMs: number): number {
    return wholeSeconds(timeMs, this.host.secondPhaseMs ?? 0);
  }

  doBeforeSleep(bits: number): void {
    this.todo |= bits;
  }
}

function emptyCounters(): Record<BusMessageType, number> {
  return Object.fromEntries(BUS_MESSAGE_TYPES.map((type) => [type, 0])) as Record<BusMessageType, number>;
}
