/**
 * Decides when restored keys can be stored on replicas directly, instead of being sent as commands in the
 * replication stream, and counts the traffic that they would have caused.
 */
import { LONG_VALUE } from '../../../../server/node/clients/output-queue.js';
import type { Node } from '../../../../server/node/node.js';
import type { TestNode } from '../../nodes/test-node.js';
import { decoderIdOf } from './values.js';

/** Whether the commands would have no other effect than storing the keys, such as MONITOR output. */
export function canBypassReplication(master: TestNode): boolean {
  const { node } = master.process;
  if (hasRenamedCommands(node) || hasExternalReplica(node)) return false;
  if (master.replicas.length === 0) return !node.config.values.appendonly;
  const decoderId = decoderIdOf(node);
  return master.replicas.every(({ state, process }) => {
    if (state !== 'running') return false;
    const { monitors, keyspaceEvents, replication, config } = process.node;
    return (
      decoderIdOf(process.node) === decoderId &&
      monitors.isEmpty &&
      // SET and MSET publish other events than RESTORE.
      !keyspaceEvents.asksFor('$') &&
      !keyspaceEvents.asksFor('g') &&
      replication.replicas.length === 0 &&
      config.values['replica-ignore-maxmemory'] &&
      config.values['cluster-slot-stats-enabled'] === 'no'
    );
  });
}

/**
 * Whether no fault, listener, client or statistic could tell that the stream was bypassed. A restore within a
 * test needs this in addition to canBypassReplication().
 */
export function isBypassUnobservable({ process, replicas }: TestNode): boolean {
  return (
    // Even a rule that lets every frame pass can draw random numbers, which changes a seeded run.
    !process.network.isWatched &&
    // The writes of a client that a key wakes reach the replicas together with that key.
    process.node.blockedOnKeys.isEmpty &&
    process.node.config.values['cluster-slot-stats-enabled'] === 'no' &&
    replicas.every(({ process: { node } }) => {
      const { blockedOnKeys, tracking, keyspaceEvents, executor, hotKeys, config } = node;
      return (
        blockedOnKeys.isEmpty &&
        !tracking.isActive &&
        !keyspaceEvents.asksFor('n') &&
        executor.observer === null &&
        hotKeys == null &&
        config.values['sanitize-dump-payload'] !== 'yes'
      );
    })
  );
}

/**
 * The size from which commands for the replicas could take several writes, exceed an output buffer limit, or
 * be logged as large.
 */
export function observableSizeBytes({ process, replicas }: TestNode): number {
  const { hard, soft } = process.node.config.values['client-output-buffer-limit'].replica;
  const logged = replicas.map((one) => one.process.node.config.values['commandlog-request-larger-than']);
  return Math.min(
    LONG_VALUE,
    ...[hard, soft].filter((limit) => limit > 0),
    ...logged.filter((limit) => limit >= 0),
  );
}

/** Whether every replica has executed all that the master has sent. */
export function areReplicasInSync({ process, replicas }: TestNode): boolean {
  const { replicas: links, streamOffset } = process.node.replication;
  return (
    links.length === replicas.length &&
    links.every(({ state, heldFrom }) => state === 'online' && heldFrom === null) &&
    replicas
      .map((replica) => replica.process.node.replication)
      .every((replication) => replication.isMasterLinkUp() && replication.streamOffset === streamOffset)
  );
}

/**
 * Counts commands in the statistics of a master or a replica, as if they had crossed the link in one write.
 */
export function countReplicationTraffic(node: Node, commands: number, bytes: number): void {
  if (node.masterClient !== null) {
    node.clients.countInput(bytes);
    node.stats.replicationInputBytes += bytes;
    node.masterClient.commandCount += commands;
  }
  for (const {
    session: { id },
  } of node.replication.replicas) {
    const session = node.sessions.get(id);
    if (session === undefined) continue;
    session.buffers.onOutput(bytes);
    session.bytesOut += bytes;
    node.clients.countOutput(session, bytes);
  }
}

/** After rename-command, SET may mean another command. */
export function hasRenamedCommands({ commands }: Node): boolean {
  return commands !== commands.original;
}

export function hasExternalReplica({ sessions }: Node): boolean {
  return [...sessions.values()].some(({ isReplica, isIntercepted }) => isReplica && isIntercepted);
}
