/** Applies CONFIG SET to the parts that cache something derived from a directive. The others read the current value each time. */
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import type { Config, DirectiveName, RefusedChange } from '../../config/config.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Persistence } from '../../persistence/persistence.js';
import type { Replication } from '../../replication/replication.js';
import type { NodeStorage } from '../node-host.js';
import type { KeyspaceEvents } from '../notifications/keyspace-events.js';

interface ConfigFollower {
  readonly config: Config;
  readonly storage: NodeStorage;
  readonly keyspace: Keyspace;
  readonly keyspaceEvents: KeyspaceEvents;
  readonly persistence: Persistence;
  readonly replication: Replication;
  readonly cluster: ClusterStateMachine | null;
  readonly sessions: ReadonlyMap<number, { setRequestLimits(limits: RequestLimits): void }>;
  readonly scripting: { flush(): void } | null;
  evictSoon(): void;
}

const ACCESS_DIRECTIVES: readonly DirectiveName[] = ['maxmemory-policy', 'lfu-log-factor', 'lfu-decay-time'];
const REPLICA_LIMITS: readonly DirectiveName[] = ['min-replicas-to-write', 'min-replicas-max-lag'];
const REQUEST_LIMITS: readonly DirectiveName[] = ['proto-max-bulk-len', 'client-query-buffer-limit'];

/** Subscribes the node to configuration changes. Call it once, at creation. */
export function subscribeToConfigChanges(node: ConfigFollower): void {
  applyAccessPolicy(node);
  applyKeyspaceEvents(node);
  node.config.mirror('dir', () => node.storage.directory);
  node.config.onChange((names) => {
    const refused = followDirectory(node, names) ?? followAppendOnly(node, names);
    if (refused !== undefined) return refused;
    if (names.has('aof-disable-auto-gc')) node.persistence.removeHistory();
    if (ACCESS_DIRECTIVES.some((name) => names.has(name))) applyAccessPolicy(node);
    if (names.has('notify-keyspace-events')) applyKeyspaceEvents(node);
    if (names.has('lua-enable-deprecated-api')) node.scripting?.flush();
    if (names.has('maxmemory')) node.evictSoon();
    if (names.has('repl-backlog-size')) node.replication.resizeBacklog();
    if (REPLICA_LIMITS.some((name) => names.has(name))) node.replication.refreshGoodReplicas();
    if (REQUEST_LIMITS.some((name) => names.has(name))) {
      for (const session of node.sessions.values()) session.setRequestLimits(requestLimitsOf(node));
    }
    for (const name of names) node.cluster?.onConfigChanged(name);
    return undefined;
  });
}

function followDirectory(node: ConfigFollower, names: ReadonlySet<DirectiveName>): RefusedChange | undefined {
  if (!names.has('dir')) return undefined;
  try {
    node.storage.changeDirectory(node.config.values.dir);
    return undefined;
  } catch (error) {
    return { name: 'dir', refused: error instanceof Error ? error.message : String(error) };
  }
}

function followAppendOnly(
  node: ConfigFollower,
  names: ReadonlySet<DirectiveName>,
): RefusedChange | undefined {
  if (!names.has('appendonly') || node.persistence.followAppendOnly()) return undefined;
  return { name: 'appendonly', refused: 'Unable to turn on AOF. Check server logs.' };
}

/** Sizes in bytes that a client's requests may not exceed. */
export interface RequestLimits {
  readonly bulk: number;
  readonly queryBuffer: number;
}

export function requestLimitsOf({ config }: Pick<ConfigFollower, 'config'>): RequestLimits {
  return {
    bulk: config.values['proto-max-bulk-len'],
    queryBuffer: config.values['client-query-buffer-limit'],
  };
}

function applyAccessPolicy({ keyspace, config }: ConfigFollower): void {
  const policy = config.values['maxmemory-policy'];
  keyspace.accessPolicy = {
    kind: policy.endsWith('-lfu') ? 'lfu' : 'lru',
    onlyChanges: policy.endsWith('-lrm'),
    lfuLogFactor: config.values['lfu-log-factor'],
    lfuDecayMinutes: config.values['lfu-decay-time'],
  };
}

function applyKeyspaceEvents({ keyspaceEvents, config }: ConfigFollower): void {
  keyspaceEvents.configure(config.values['notify-keyspace-events']);
}
