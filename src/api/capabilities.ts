/** What a method can require of the backend that runs the nodes, and of the topology that they form. */

/**
 * - `virtual-time`: the clock can be stopped, stepped and skewed per node.
 * - `hostnames`: the nodes use the deployment's own names, addresses and certificates.
 * - `node-state`: the memory of a node can be read and changed directly.
 * - `mixed-releases`: nodes can run different releases.
 * - `node-links`: bus and replication traffic passes through this process.
 * - `start-nodes`: nodes can be added and restarted.
 * - `pause-nodes`: a node can be suspended, as by SIGSTOP.
 */
export type Capability =
  | 'virtual-time'
  | 'hostnames'
  | 'node-state'
  | 'mixed-releases'
  | 'node-links'
  | 'start-nodes'
  | 'pause-nodes';

/** Where nodes run. */
export type BackendKind = 'built-in' | 'process' | 'container' | 'attached';

/** What nodes form. */
export type TopologyKind = 'cluster' | 'standalone' | 'sentinel';

/** The capabilities of each kind of backend. A running backend reports its own, which may depend on the machine. */
export const CAPABILITIES: Readonly<Record<BackendKind, readonly Capability[]>> = {
  'built-in': [
    'virtual-time',
    'hostnames',
    'node-state',
    'mixed-releases',
    'node-links',
    'start-nodes',
    'pause-nodes',
  ],
  process: ['node-links', 'start-nodes', 'pause-nodes'],
  container: ['start-nodes', 'pause-nodes'],
  attached: [],
};

/**
 * What `attachCluster()` may do to a cluster, besides reading and writing keys.
 *
 * - `flush`: `flush()`, `reset()`, `restore()`, FLUSHALL
 * - `expire`: `advance()`, which decreases the TTLs of all keys
 * - `failover`: `failover()`, CLUSTER FAILOVER
 * - `move`: `migrateSlot()`, `reshard()`, `rebalance()`, CLUSTER SETSLOT, MIGRATE
 * - `members`: `removeNode()`, CLUSTER FORGET, MEET, REPLICATE and RESET
 * - `config`: `announce()`, CONFIG SET, ACL SETUSER, FUNCTION LOAD
 * - `kill`: `kill()`, SHUTDOWN, DEBUG, CLIENT PAUSE, CLIENT KILL, SAVE, BGSAVE
 * - `unclassified`: commands that are not known to be harmless and belong to none of the above, such as FT.CREATE
 */
export type AttachPermission = (typeof PERMISSIONS)[number];

export const PERMISSIONS = [
  'flush',
  'expire',
  'failover',
  'move',
  'members',
  'config',
  'kill',
  'unclassified',
] as const;

/** What a backend can do and may do. Every call of a handle is checked against it before it has any effect. */
export interface BackendAbilities {
  readonly kind: BackendKind;
  readonly capabilities: ReadonlySet<Capability>;
  /** Null: everything is allowed. */
  readonly permissions: ReadonlySet<AttachPermission> | null;
}
