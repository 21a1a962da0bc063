/** How log lines name a node: by its id and its human-readable name (humanNodename of cluster_legacy.c in Valkey). */
import { since } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import type { ClusterNode } from '../membership/cluster-node.js';

const namesByAddress = since({ valkey: '9.1.0' });

/** The announced node name. Without one, Valkey 9.1 uses the address. */
export function humanName(state: ClusterState, node: ClusterNode): string {
  if (node.nodename !== '' || !namesByAddress(state.version)) return node.nodename;
  const port = state.host.config['tls-cluster'] ? node.tlsPort : node.port;
  return node.ip.includes(':') ? `[${node.ip}]:${port}` : `${node.ip}:${port}`;
}

/** Formats a node as `<id> (<name>)`. */
export function nodeNameForLog(state: ClusterState, node: ClusterNode): string {
  return `${node.id} (${humanName(state, node)})`;
}

/** Formats a node as `<id> (<name>) in shard <id>`. */
export function nodeAndShardForLog(state: ClusterState, node: ClusterNode): string {
  return `${nodeNameForLog(state, node)} in shard ${node.shardId}`;
}
