/** What explore() needs to know about each topology that it runs on. */
import { TOPOLOGIES, type TopologyFacts } from '../api/topologies.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';
import type { ClusterOptions } from '../kit/start/cluster-options.js';
import type { SentinelOptions } from '../kit/start/launch-sentinel.js';
import { startCluster } from '../kit/start/start-cluster.js';
import { startSentinel } from '../kit/start/start-sentinel.js';
import { startServer } from '../kit/start/start-server.js';
import type { Cluster } from '../kit/topologies/cluster/cluster.js';
import type { Deployment } from '../kit/topologies/deployment.js';
import { electionLimitMs } from '../kit/topologies/sentinel/sentinel-failover.js';
import type { SentinelGroup } from '../kit/topologies/sentinel/sentinel-group.js';
import type { Server } from '../kit/topologies/standalone/server.js';
import { FAILOVER_STAGES, type FailoverStage, type RestartStage } from './schedule.js';

export interface ExploredTopology {
  /**
   * The property in which a scenario receives its nodes: `cluster`, `server` or `group`. Messages use the
   * same word.
   */
  readonly handleName: string;
  readonly facts: TopologyFacts;
  /** The stages at which a `failover` is tried. If empty, the failover completes before the command runs. */
  readonly failoverStages: readonly FailoverStage[];
  /** What a `rolling-restart` can restart besides the data nodes. */
  readonly restartStages: readonly RestartStage[];
  /** Whether promote() after a crash takes seconds of virtual time, so that the date has to be set back. */
  readonly promotesSlowly: boolean;
  /**
   * The default node counts of a topology with a single master. If undefined, those of startCluster() apply.
   */
  readonly fixedShape?: { readonly masters: 1; readonly replicas: number };
  /** Whether the nodes replace a dead master on their own, provided that it has a replica. */
  holdsElections(masters: number): boolean;
  /** The virtual time that the nodes may need to recover from a fault, beyond a margin. */
  recoveryMs(handle: Deployment): number;
  start(options: ClusterOptions): Promise<Deployment>;
  sentinelsOf(handle: Deployment): readonly TestNode[];
  /**
   * The options that the user must pass so that a failover works with one Sentinel dead; null if it already
   * does.
   */
  missingForSpareSentinel(options: Pick<SentinelOptions, 'sentinels' | 'quorum'>): string | null;
  /** Describes the promotion of a replica after a crash, for the report of a finding. */
  promotionText(label: string): string;
  /** Replaces the master of the node's shard as soon as possible. `force`: that master is dead. */
  promote(
    handle: Deployment,
    node: TestNode,
    mode: 'graceful' | 'force',
  ): Promise<{ readonly promoted: TestNode; readonly demoted: TestNode }>;
}

const WITHOUT_SENTINELS = {
  failoverStages: [],
  restartStages: [],
  promotesSlowly: false,
  sentinelsOf: () => [],
  missingForSpareSentinel: () => 'sentinel: true',
  promotionText: (label) => `${label} takes over`,
} satisfies Partial<ExploredTopology>;

export const EXPLORED_CLUSTER: ExploredTopology = {
  handleName: 'cluster',
  facts: TOPOLOGIES.cluster,
  ...WITHOUT_SENTINELS,
  holdsElections: (masters) => masters >= 3,
  recoveryMs: ({ kit }) =>
    4 * (kit.nodes.masters[0]?.backendNode.node.config.values['cluster-node-timeout'] ?? 0),
  start: (options) => startCluster(options),
  // A forced promotion uses TAKEOVER, which needs no votes and so also works with fewer than three masters.
  promote: (handle, node, mode) =>
    (handle as Cluster).failover(node, mode === 'force' ? { mode: 'takeover', oldMaster: 'dead' } : {}),
};

export const EXPLORED_STANDALONE: ExploredTopology = {
  handleName: 'server',
  facts: TOPOLOGIES.standalone,
  ...WITHOUT_SENTINELS,
  fixedShape: { masters: 1, replicas: 0 },
  holdsElections: () => false,
  recoveryMs: () => 60_000,
  start: (options) => startServer(options),
  promote: (handle, _node, mode) => (handle as Server).failover({ mode }),
};

export const EXPLORED_SENTINEL: ExploredTopology = {
  handleName: 'group',
  facts: TOPOLOGIES.sentinel,
  failoverStages: FAILOVER_STAGES,
  restartStages: ['sentinels'],
  promotesSlowly: true,
  sentinelsOf: (handle) => (handle as SentinelGroup).kit.topology.sentinels,
  missingForSpareSentinel: ({ sentinels = 3, quorum = 1 }) =>
    sentinels >= 3 && quorum < sentinels ? null : 'at least 3 Sentinels, and a quorum below their number',
  promotionText: (label) => `the Sentinels promote ${label}`,
  fixedShape: { masters: 1, replicas: 2 },
  holdsElections: () => true,
  recoveryMs: (handle) => {
    const { downAfterMs, failoverTimeoutMs } = (handle as SentinelGroup).kit.topology.shape;
    return electionLimitMs(downAfterMs, failoverTimeoutMs);
  },
  start: (options) => startSentinel(options as SentinelOptions),
  // Waits for the Sentinels to replace a dead primary. The manual failover is in run/sentinel-faults.ts.
  promote: async (handle, demoted) => {
    await handle.waitFor('ok', { timeout: 60_000 + EXPLORED_SENTINEL.recoveryMs(handle) });
    return { promoted: (handle as SentinelGroup).primary, demoted };
  },
};
