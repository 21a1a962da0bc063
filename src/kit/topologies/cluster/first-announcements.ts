/** What the option `config` makes the first nodes of a cluster announce, if each has an IP address of its own. */

import { invalid } from '../../../base/arguments.js';
import { type BackendOptions, directive, type NodeAddress } from '../../backends/backend.js';
import type { Kit } from '../../testkit/kit.js';
import { STANDARD_PORTS } from '../../testkit/names/node-addresses.js';

/**
 * Real nodes learn the announced ports of each other when they meet, so a formed cluster has them from its start.
 * @returns what turns the address of a node into the one that the others know.
 * @throws RedisTestClusterError INVALID_ARGUMENT if the nodes could not have met.
 */
export function announcedBy(
  config: BackendOptions['config'],
  tls: boolean,
): (address: NodeAddress) => NodeAddress {
  const port = Number(directive(config, tls ? 'cluster-announce-tls-port' : 'cluster-announce-port'));
  const busPort = Number(directive(config, 'cluster-announce-bus-port'));
  const ip = directive(config, 'cluster-announce-ip');
  if (ip !== '') refuse('cluster-announce-ip', 'every node would announce the same address');
  if (busPort > 0 && busPort !== STANDARD_PORTS.bus)
    refuse('cluster-announce-bus-port', `only port ${STANDARD_PORTS.bus} leads to the bus of every node`);
  return (address) => ({ ...address, port: port || address.port, busPort: busPort || address.busPort });
}

function refuse(name: string, reason: string): never {
  return invalid(
    'startCluster()',
    `with ownAddresses and this ${name} in config, ${reason}, so the nodes cannot form a cluster. Remove the directive, send it with CONFIG SET after the start, or set formed: false`,
  );
}

/** Whether a replica dials a port at which its master does not listen. Such a cluster forms, and never gets in sync. */
export function hasMisledReplica({ hostnames, members }: Kit): boolean {
  if (!hostnames.addresses.areOwn) return false;
  return members.some(({ instance, master }) => {
    const dialed = instance.node.replication.masterAddress();
    return dialed !== null && master !== null && !hostnames.addresses.isClientPort(master, dialed.port);
  });
}
