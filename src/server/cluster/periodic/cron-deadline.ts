/** When the cluster cron has to run next. It mirrors the conditions of cron.ts, and may only err on the early side. */
import type { ClusterState } from '../cluster-state.js';
import { CRON_PERIOD_MS } from '../constants.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { handshakeTimeoutMs, resendsMeet } from '../membership/handshake.js';
import { NodeFlag } from '../membership/node-flags.js';
import { mayMigrate } from '../shards/replica-migration.js';
import { ITERATIONS_PER_RANDOM_PING } from './cron.js';

/**
 * Above this many nodes, pings are usually due so often that looking for a deadline costs more than it saves.
 */
const MAX_NODES = 64;

/** The time before which no cron tick has work, or 0 if the next one may. Call it right after a tick. */
export function clusterCronDeadline(state: ClusterState): number {
  const { host, nodes } = state;
  if (nodes.size > MAX_NODES || hasPendingWork(state)) return 0;
  if (nodes.changes !== state.reconnectedAt || host.config['cluster-link-sendbuf-limit'] > 0) return 0;
  const timeoutMs = host.config['cluster-node-timeout'];
  const intervalMs = pingIntervalMs(state);
  const ticksToPing = ITERATIONS_PER_RANDOM_PING - (state.cronIteration % ITERATIONS_PER_RANDOM_PING);
  // A pong that arrives while the cron sleeps starts a new ping interval, so it sleeps no longer than that.
  let deadlineMs = host.nowMs() + Math.min(ticksToPing * CRON_PERIOD_MS, intervalMs);
  for (const node of nodes.list)
    deadlineMs = Math.min(deadlineMs, deadlineFor(state, node, timeoutMs, intervalMs));
  return deadlineMs;
}

/** A number that changes whenever a ping or pong may have made the cron's deadline earlier. */
export function cronDeadlineRevision({ nodes, slots, ok, todo }: ClusterState): number {
  return ok && todo === 0 ? nodes.changes + nodes.linkChanges + slots.changes : -1;
}

/**
 * Whether the cluster is down, or the node has deferred work, takes part in a failover or a migration, or is a replica
 * without a working master.
 */
export function hasPendingWork(state: ClusterState): boolean {
  const { host, myself } = state;
  if (!state.ok || state.todo !== 0 || state.manualFailover.endMs !== 0) return true;
  if (host.slotMigrations?.isActive === true) return true;
  if (!myself.isReplica) return false;
  return (
    myself.replicaOf?.isFailing !== false ||
    state.election.stalledReason !== 'none' ||
    host.replication.masterAddress() === null ||
    mayMigrate(state)
  );
}

/** A node is pinged when its last pong is older than this. */
export function pingIntervalMs({ host: { config } }: ClusterState): number {
  return config['cluster-ping-interval'] || Math.floor(config['cluster-node-timeout'] / 2);
}

function deadlineFor(state: ClusterState, node: ClusterNode, timeoutMs: number, intervalMs: number): number {
  const { flags, pingSentMs, hasLink } = node;
  if ((flags & (NodeFlag.MYSELF | NodeFlag.NOADDR)) !== 0) return Number.POSITIVE_INFINITY;
  if (!hasLink && state.host.isRefused?.(node.ip, node.busPort) !== true) return 0;
  const isSuspected = (flags & (NodeFlag.PFAIL | NodeFlag.FAIL)) !== 0;
  let deadlineMs = Number.POSITIVE_INFINITY;
  if (hasLink && !isSuspected && !node.hasInboundLink && resendsMeet(state.version))
    deadlineMs = Math.max(node.inboundLinkLostAtMs, node.meetSentMs) + handshakeTimeoutMs(state);
  if (pingSentMs === 0) return Math.min(deadlineMs, node.pongReceivedMs + intervalMs);
  const silentSinceMs = Math.max(pingSentMs, node.dataReceivedMs);
  if (!isSuspected) deadlineMs = Math.min(deadlineMs, silentSinceMs + timeoutMs);
  if (node.link === null) return deadlineMs;
  const reconnectMs = Math.max(silentSinceMs + Math.floor(timeoutMs / 2), node.link.createdAtMs + timeoutMs);
  return Math.min(deadlineMs, reconnectMs);
}
