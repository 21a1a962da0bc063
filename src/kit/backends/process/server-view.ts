/** Reads a real server's state into the form that built-in nodes have, so that waits and lookups work on both. */

import { realNowMs } from '../../../runtime/natives.js';
import type { ClusterConfig, ClusterHost, ReplicationApi } from '../../../server/cluster/cluster-host.js';
import type { ClusterState } from '../../../server/cluster/cluster-state.js';
import type { BusLink, ClusterNode } from '../../../server/cluster/membership/cluster-node.js';
import { readNodesConf } from '../../../server/cluster/nodes-conf/nodes-conf.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { Random } from '../../../server/time/random.js';
import type { SentinelView } from '../backend.js';
import { type CommandConnection, infoField, type ServerReply, stringsOfReply } from './server-commands.js';
import { type ListedMigration, listMigrations } from './server-migrations.js';

export interface ServerView {
  /** The server's view of the cluster; null without cluster mode. */
  readonly state: ClusterState | null;
  /** The replies from which `state` was parsed, without the fields that change with every heartbeat. */
  readonly source: string;
  /** The reply to INFO replication and INFO keyspace. */
  readonly info: string;
  /** The keys of the slots that are migrating from or to this node. */
  readonly keys: ReadonlyMap<number, readonly ByteString[]>;
  readonly migrations: readonly ListedMigration[];
  /** The state of a Sentinel, whose other fields stay empty. */
  readonly sentinel?: SentinelView | undefined;
}

const MAX_KEYS = '1000000';

/**
 * Reads the server's current state.
 * @param host null without cluster mode.
 * @returns the server's error if it refuses. Rejects if the connection fails.
 */
export async function pollServer(
  server: CommandConnection,
  host: ClusterHost | null,
  last: ServerView,
): Promise<ServerView | Error> {
  const [migrations, ...replies] = await Promise.all([
    host?.version === undefined ? [] : listMigrations(server, host.version),
    server.run('INFO', 'replication', 'keyspace'),
    ...(host === null
      ? []
      : ['NODES', 'INFO', 'SLOTS'].map((subcommand) => server.run('CLUSTER', subcommand))),
  ]);
  const refusal = replies.slice(0, 3).find((reply) => reply instanceof Error);
  if (refusal !== undefined) return refusal;
  const info = String(replies[0]);
  const source = replies
    .slice(1)
    .join()
    .replace(/ \d+ \d+(?= \d+ (?:dis)?connected)|^cluster_stats_.*/gm, '');
  const state = host === null || source === last.source ? last.state : stateOf(replies.slice(1), host);
  const open = state === null ? [] : [...state.slots.migratingTo, ...state.slots.importingFrom];
  const keys = await Promise.all(
    open.map(async ([slot]) => [slot, await keysOf(server, slot, info)] as const),
  );
  return { state, source, info, migrations, keys: new Map(keys) };
}

/** The number of keys in each database that has any, according to INFO. */
export function keyCountsOf(info: string): Map<number, number> {
  return new Map(
    [...info.matchAll(/^db(\d+):keys=(\d+)/gm)].map(([, index, keys]) => [Number(index), Number(keys)]),
  );
}

async function keysOf(server: CommandConnection, slot: number, info: string): Promise<ByteString[]> {
  const command = ['CLUSTER', 'GETKEYSINSLOT', String(slot), MAX_KEYS];
  return stringsOfReply(
    await Promise.all(
      [...keyCountsOf(info).keys()].map((index) => server.runAll([command], index).catch(() => null)),
    ),
  );
}

function stateOf([nodes, info, slots]: readonly ServerReply[], host: ClusterHost): ClusterState {
  // Include the `noaddr` nodes that own slots, which is how the others list a master that lost its
  // nodes.conf.
  const lines = [
    ...clusterMemberLines(String(nodes)),
    ...(String(nodes).match(/^\S+ \S+ \S+,noaddr(?: \S+){6,}$/gm) ?? []),
  ];
  const state = readNodesConf(
    `${lines.join('\n')}\nvars currentEpoch ${infoField(info, 'cluster_current_epoch')} lastVoteEpoch 0\n`,
    host,
  );
  state.ok = infoField(info, 'cluster_state') === 'ok';
  state.todo = 0;
  const listed = new Set(stringsOfReply(slots));
  const connected = new Set(
    lines
      .map((line) => line.split(' '))
      .filter((fields) => fields[7] === 'connected')
      .map(([id]) => id),
  );
  for (const node of state.nodes.list) {
    // Record that CLUSTER SLOTS lists a node by giving the node the replication offset 1. CLUSTER SLOTS never
    // lists the replica of a master without slots. Such a replica gets the offset too, so that nothing waits
    // for it to appear.
    if (listed.has(node.id) || node.replicaOf?.slots.count === 0) node.replicationOffset = 1;
    if (!node.isMyself && connected.has(node.id)) node.link = linkTo(node);
  }
  return state;
}

/** The lines of CLUSTER NODES, without nodes that have no address or are still in the handshake. */
export function clusterMemberLines(nodes: string): string[] {
  return nodes.split('\n').filter((line) => line !== '' && !/ (?:\S+,)?(?:handshake|noaddr)[, ]/.test(line));
}

/** The nodes.conf of a node that knows only itself. */
export function nodesConfOfNewNode({
  id,
  ip,
  port,
  busPort,
}: Pick<ClusterNode, 'id' | 'ip' | 'port' | 'busPort'>): string {
  return `${id} ${ip}:${port}@${busPort} myself,master - 0 0 0 connected\nvars currentEpoch 0 lastVoteEpoch 0\n`;
}

/**
 * A partial ClusterHost for a read-only cluster state. It lacks the methods that the state machine calls.
 * @param field reads a field of the server's latest INFO.
 */
export function readOnlyClusterHost(
  version: RedisVersion,
  config: ClusterConfig,
  field: (name: string) => string,
): ClusterHost {
  // INFO gives -1 for something that has never happened, which the state machine knows as the time 0.
  const timeOf = (name: string): number =>
    field(name) === '-1' ? 0 : realNowMs() - 1000 * Number(field(name));
  const replication: Partial<ReplicationApi> = {
    isMasterLinkUp: () => field('master_link_status') === 'up',
    lastMasterInteractionMs: () => timeOf('master_last_io_seconds_ago'),
    masterLinkDownSinceMs: () => timeOf('master_link_down_since_seconds'),
  };
  const host: Partial<ClusterHost> = {
    replication: replication as ReplicationApi,
    version,
    config,
    random: new Random(0),
    nowMs: realNowMs,
    log: () => undefined,
  };
  return host as ClusterHost;
}

/** A dummy bus link, which only marks the node as connected. */
function linkTo(node: ClusterNode): BusLink {
  return {
    node,
    inbound: false,
    createdAtMs: 0,
    peerIp: node.ip,
    localIp: '',
    sendBufferBytes: 0,
    send: () => undefined,
    close: () => undefined,
  };
}
