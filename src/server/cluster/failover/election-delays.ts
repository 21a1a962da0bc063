/** Election delays, which keep replicas from splitting the vote (cluster.c, clusterHandleSlaveFailover). */
import { perRelease, since } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import {
  ELECTION_DELAY_DIVISOR,
  ELECTION_FIXED_DELAY_MS,
  ELECTION_RANDOM_DELAY_MS,
  ELECTION_RANK_DELAY_MS,
} from '../constants.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';

export interface ElectionDelays {
  /** The base delay of an election, which gives the FAIL message time to spread. */
  readonly fixedMs: number;
  /** The maximum random delay, which keeps replicas from asking at the same moment. */
  readonly randomMs: number;
  /** The extra delay for each replica of the same master that ranks before this one. */
  readonly rankMs: number;
  /** The extra delay for each other failed master whose replicas go first. */
  readonly failedMasterMs: number;
}

const USUAL: ElectionDelays = {
  fixedMs: ELECTION_FIXED_DELAY_MS,
  randomMs: ELECTION_RANDOM_DELAY_MS,
  rankMs: ELECTION_RANK_DELAY_MS,
  failedMasterMs: 0,
};

/** The delays of each release. Valkey 9 shortens them if cluster-node-timeout is below 15 seconds. */
const delaysOf = perRelease<(nodeTimeoutMs: number) => ElectionDelays>(
  () => USUAL,
  [since({ valkey: '9.0.0' }), scaledDelays],
  [since({ valkey: '8.1.0' }), () => ({ ...USUAL, failedMasterMs: ELECTION_FIXED_DELAY_MS })],
);

function scaledDelays(nodeTimeoutMs: number): ElectionDelays {
  const delayMs = Math.min(Math.floor(nodeTimeoutMs / ELECTION_DELAY_DIVISOR), ELECTION_FIXED_DELAY_MS);
  return { fixedMs: delayMs, randomMs: delayMs, rankMs: 2 * delayMs, failedMasterMs: delayMs };
}

export function electionDelays(state: ClusterState): ElectionDelays {
  return delaysOf(state.version)(state.host.config['cluster-node-timeout']);
}

/** Of two replicas with the same offset, the one with the smaller id ranks first. */
const breaksTies = since({ valkey: '8.0.0' });

/** How many other replicas of `master` ask for votes before this node. Those with more of its data go first. */
export function replicaRank(state: ClusterState, master: ClusterNode): number {
  const { myself } = state;
  const offset = state.host.replication.offset();
  let rank = 0;
  for (const replica of master.replicas) {
    if (replica === myself || replica.hasFlag(NodeFlag.NOFAILOVER)) continue;
    if (replica.replicationOffset > offset) rank++;
    else if (replica.replicationOffset === offset && replica.id < myself.id && breaksTies(state.version))
      rank++;
  }
  return rank;
}

const ranksFailedMasters = since({ valkey: '8.1.0' });

/**
 * Since Valkey 8.1, how many recently failed masters with slots and replicas have a smaller shard id than this node.
 * Shards elect in that order, so that they do not compete for votes.
 */
export function failedMasterRank(state: ClusterState): number {
  if (!ranksFailedMasters(state.version)) return 0;
  const { config } = state.host;
  const longAgoMs = config['cluster-node-timeout'] * config['cluster-replica-validity-factor'];
  const nowMs = state.host.nowMs();
  let rank = 0;
  for (const node of state.nodes.list) {
    if (!node.isFailing || !node.isMaster || node.slots.count === 0 || node.replicas.length === 0) continue;
    if (longAgoMs !== 0 && nowMs - node.failTimeMs > longAgoMs) continue;
    if (node.shardId < state.myself.shardId) rank++;
  }
  return rank;
}

const bestReplicaSkipsDelay = since({ valkey: '9.1.0' });

/**
 * Whether this replica skips the delay of an automatic election (Valkey 9.1). It must have an offset and rank first, as
 * must its shard. All replicas must have flagged the master FAIL, so that their offsets are final.
 */
export function isBestReplica(state: ClusterState, master: ClusterNode): boolean {
  const { election, host, manualFailover } = state;
  return (
    bestReplicaSkipsDelay(state.version) &&
    manualFailover.endMs === 0 &&
    host.replication.offset() !== 0 &&
    election.rank === 0 &&
    election.failedMasterRank === 0 &&
    master.replicas.every((replica) => replica.hasFlag(NodeFlag.MY_MASTER_FAILS))
  );
}
