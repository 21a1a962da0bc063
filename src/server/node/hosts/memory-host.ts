/** Gives the memory accounting what it needs from its node. */
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import type { Replication } from '../../replication/replication.js';
import type { MemoryHost } from '../dataset/memory.js';
import type { NodeHost } from '../node-host.js';

interface MemoryOwner extends Pick<MemoryHost, 'config' | 'keyspace' | 'limits' | 'pause'> {
  readonly loading: boolean;
  readonly asyncLoading: boolean;
  readonly cluster: ClusterStateMachine | null;
  readonly replication: Replication;
  readonly sessions: ReadonlyMap<number, { readonly pendingBytes: number }>;
}

export function memoryHostOf(node: MemoryOwner, host: NodeHost): MemoryHost {
  return {
    config: node.config,
    keyspace: node.keyspace,
    limits: node.limits,
    pause: node.pause,
    get loading() {
      return node.loading || node.asyncLoading;
    },
    get isReplica() {
      return node.replication.isReplica;
    },
    backlogBytes: () => node.replication.backlogBytes,
    slowestReplicaBytes: () => {
      let most = 0;
      for (const { session } of node.replication.replicas) {
        most = Math.max(most, node.sessions.get(session.id)?.pendingBytes ?? 0);
      }
      return most;
    },
    slowestPeerBytes: () =>
      node.cluster?.state.nodes.list.reduce((most, peer) => Math.max(most, peer.unsentBytes), 0) ?? 0,
    nowUs: () => host.clock.nowUs(),
    log: (level, text) => host.log(level, text),
  };
}
