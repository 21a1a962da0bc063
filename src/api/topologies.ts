/** The facts that differ between topologies. Code asks for a fact, not for the kind, so a new kind must state them all. */
import type { TopologyKind } from './capabilities.js';

export interface TopologyFacts {
  /** As messages name it. */
  readonly label: string;
  /** As in "this cluster". */
  readonly noun: string;
  readonly startFunction: string;
  /** The function that connects to a shared one. */
  readonly connectFunction: string;
  /** How the message of START_FAILED begins. */
  readonly startFailure: string;
  /** Its nodes run with cluster-enabled: they have a bus and hash slots, and need a cluster client. */
  readonly hasClusterMode: boolean;
  /** Sentinels monitor its nodes, and keep the roles in the configuration files with CONFIG REWRITE. */
  readonly hasSentinels: boolean;
  /** The virtual time that built-in nodes get to form it. @param syncMs until a replica has its copy and the first ping of its master. */
  formationMs(replicas: number, syncMs: number): number;
  /** The modes of failover(), the default first. */
  readonly failoverModes: readonly [string, ...string[]];
  /** The parameter of failover() that names a node; null if the test cannot choose. */
  readonly failoverTarget: 'target' | 'to' | null;
  /** Why a replaced master does not know it yet, for lostWrites(). */
  readonly staleMasterCause: string;
}

export const TOPOLOGIES: Readonly<Record<TopologyKind, TopologyFacts>> = {
  cluster: {
    label: 'a cluster',
    noun: 'cluster',
    startFunction: 'startCluster',
    connectFunction: 'connectCluster',
    startFailure: 'the cluster did not form',
    hasClusterMode: true,
    hasSentinels: false,
    failoverModes: ['graceful', 'force', 'takeover', 'crash'],
    failoverTarget: 'target',
    formationMs: (_, syncMs) => syncMs,
    staleMasterCause: 'it was cut off from the majority',
  },
  standalone: {
    label: 'a standalone server',
    noun: 'server',
    startFunction: 'startServer',
    connectFunction: 'connectServer',
    startFailure: 'the server did not start',
    hasClusterMode: false,
    hasSentinels: false,
    formationMs: (replicas, syncMs) => (replicas === 0 ? 0 : syncMs),
    failoverModes: ['graceful', 'force', 'crash'],
    failoverTarget: 'to',
    staleMasterCause: 'it was cut off from the majority',
  },
  sentinel: {
    label: 'a Sentinel group',
    noun: 'group',
    startFunction: 'startSentinel',
    connectFunction: 'connectSentinel',
    startFailure: 'the Sentinel group did not form',
    hasClusterMode: false,
    hasSentinels: true,
    // The Sentinels start with the addresses of all nodes, and only have to connect.
    formationMs: () => 20,
    failoverModes: ['force', 'crash', 'graceful'],
    failoverTarget: 'to',
    staleMasterCause: 'no Sentinel had reconfigured it',
  },
};

export const TOPOLOGY_KINDS = Object.keys(TOPOLOGIES) as [TopologyKind, ...TopologyKind[]];
