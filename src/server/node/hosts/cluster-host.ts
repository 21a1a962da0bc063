/** Gives the cluster state machine what it needs from its node (cluster/cluster-host.ts). */

import type { BusLink } from '../../cluster/bus/bus-link.js';
import type { ClientsApi, ClusterHost, SlotMigrationsApi } from '../../cluster/cluster-host.js';
import { ClusterStateMachine } from '../../cluster/index.js';
import type { Config } from '../../config/config.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { KeyspaceSlotKeys } from '../../keyspace/slot-keys.js';
import { logAsRelease } from '../../releases/log-terms.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { Replication } from '../../replication/replication.js';
import type { PauseState } from '../clients/pause.js';
import type { NodeHost } from '../node-host.js';
import type { PubSub } from '../notifications/pub-sub.js';

interface StateMachineOwner {
  readonly version: RedisVersion;
  readonly config: Config;
  readonly keyspace: Keyspace;
  readonly replication: Replication;
  readonly slotMigrations: SlotMigrationsApi | null;
  readonly pause: PauseState;
  readonly pubSub: PubSub;
  readonly waiting: { disconnectBlocked(): void };
}

interface ClusterHostParts {
  readonly host: NodeHost;
  readonly version: RedisVersion;
  readonly config: Config;
  readonly keyspace: Keyspace;
  readonly replication: Replication;
  readonly clients: ClientsApi;
  readonly slotMigrations: SlotMigrationsApi | null;
}

const deletesOnReplicas = since('7.2');

function createClusterHost(parts: ClusterHostParts): ClusterHost {
  const { host, config, keyspace, replication, clients } = parts;
  return {
    version: parts.version,
    random: host.random,
    timing: host.timing,
    secondPhaseMs: host.clock.secondPhaseMs,
    isRefused: (ip, busPort) => host.isBusRefused?.(ip, busPort) === true,
    config: config.values,
    keys: new KeyspaceSlotKeys(keyspace, deletesOnReplicas(parts.version)),
    replication,
    clients,
    ...(parts.slotMigrations !== null && { slotMigrations: parts.slotMigrations }),
    nowMs: () => host.clock.nowMs(),
    connect: (ip: string, busPort: number): BusLink | null => host.connectBus(ip, busPort),
    saveNodesConf(write: () => string, fsync: boolean): void {
      const { storage } = host;
      const file = config.values['cluster-config-file'];
      if (storage.takesLazyContent === true) storage.write(file, () => Buffer.from(write(), 'latin1'), fsync);
      else if (storage.overwrite !== undefined)
        storage.overwrite(file, Buffer.from(write(), 'latin1'), fsync);
      else storage.write(file, Buffer.from(write(), 'latin1'), fsync);
    },
    log: (level, text) => logAsRelease(parts.version, host, { level, text }),
    emit: (event) => host.emit(event),
    onSlotsLost: (slots, ownerId) => host.interceptor?.onDataset?.({ kind: 'slots-lost', slots, ownerId }),
    onSlotSet: (slot) => host.interceptor?.onDataset?.({ kind: 'slot-set', slot }),
  };
}

/** Creates a node's cluster state machine, from a preconfigured state or nodes.conf. */
export function createStateMachine(node: StateMachineOwner, host: NodeHost): ClusterStateMachine {
  const clusterHost = createClusterHost({
    host,
    version: node.version,
    config: node.config,
    keyspace: node.keyspace,
    replication: node.replication,
    slotMigrations: node.slotMigrations,
    clients: {
      pauseWritesForFailover: (untilMs) => {
        node.slotMigrations?.onPause?.('manual failover');
        node.pause.pause('failover', 'write', untilMs);
      },
      endFailoverPause: () => node.pause.unpause('failover'),
      deliverPublish: (channel, payload, sharded) => void node.pubSub.publish(channel, payload, sharded),
      dropShardChannels: (first, last) => node.pubSub.dropShardChannels(first, last),
      disconnectBlockedClients: () => node.waiting.disconnectBlocked(),
    },
  });
  const preconfigured = host.takePreconfiguredState?.() ?? null;
  if (preconfigured !== null) return new ClusterStateMachine(clusterHost, preconfigured);
  const saved = host.storage.read(node.config.values['cluster-config-file']);
  return new ClusterStateMachine(clusterHost, saved === null ? null : Buffer.from(saved).toString('latin1'));
}
