/** The ports that the nodes of a cluster announce in place of their own, and whether those lead to them. */

import { throwInvalidArgument } from '../../../base/arguments.js';
import { type BackendOptions, configuredDirective, type NodeAddress } from '../../backends/backend.js';
import type { Kit } from '../../components/kit.js';
import { STANDARD_PORTS } from '../../components/names/simulated-ips.js';

/**
 * Applies directives such as `cluster-announce-port` to nodes that have IP addresses of their own. Real nodes
 * learn each other's announced ports during CLUSTER MEET. Nodes that start as a formed cluster must therefore
 * know those ports already.
 * @returns a function that maps a node's address to the address that its peers know.
 * @throws RedisTestClusterError INVALID_ARGUMENT if real nodes could not reach each other with this `config`.
 */
export function announcedAddressMapper(
  config: BackendOptions['config'],
  tls: boolean,
): (address: NodeAddress) => NodeAddress {
  const port = Number(
    configuredDirective(config, tls ? 'cluster-announce-tls-port' : 'cluster-announce-port'),
  );
  const busPort = Number(configuredDirective(config, 'cluster-announce-bus-port'));
  const ip = configuredDirective(config, 'cluster-announce-ip');
  if (ip !== '') refuse('cluster-announce-ip', 'every node would announce the same address');
  if (busPort > 0 && busPort !== STANDARD_PORTS.bus)
    refuse('cluster-announce-bus-port', `only port ${STANDARD_PORTS.bus} leads to the bus of every node`);
  return (address) => ({ ...address, port: port || address.port, busPort: busPort || address.busPort });
}

function refuse(name: string, reason: string): never {
  return throwInvalidArgument(
    'startCluster()',
    `with ownAddresses and this ${name} in config, ${reason}, so the nodes cannot form a cluster. Remove the directive, send it with CONFIG SET after the start, or set formed: false`,
  );
}

/** Whether a replica dials a port at which its master does not listen. Such a cluster forms, and never gets in sync. */
export function hasReplicaOnWrongPort({ hostnames, members }: Kit): boolean {
  return members.some(({ backendNode, master }) => {
    const dialed = backendNode.node.replication.masterAddress();
    return dialed !== null && master !== null && !hostnames.addresses.isClientPort(master, dialed.port);
  });
}

/**
 * Describes a master that its replica cannot reach, because the master announces a wrong port; null if there
 * is none. One cause is an outdated port that CONFIG REWRITE has saved.
 */
export function wronglyAnnouncedPort({
  members,
  hostnames,
}: Pick<Kit, 'members' | 'hostnames'>): string | null {
  for (const replica of members) {
    const replication = replica.isRunning ? replica.backendNode.builtIn?.node.replication : undefined;
    const dialed = replication?.isMasterLinkUp() === false ? replication.masterAddress() : null;
    const master = dialed === null ? null : replica.master;
    if (dialed === null || master?.isRunning !== true || dialed.port === master.port) continue;
    const { values } = master.backendNode.node.config;
    const name = (['cluster-announce-port', 'cluster-announce-tls-port'] as const).find(
      (one) => values[one] === dialed.port,
    );
    if (name !== undefined && !hostnames.leadsTo(master, dialed.host, dialed.port))
      return `${master.name} announces port ${dialed.port} (${name}), which does not lead to it`;
  }
  return null;
}
