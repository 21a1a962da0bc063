/** Says that the nodes of a cluster are all masters, because no service shows how the cluster is created. */
import { escapeControlCharacters } from '../../../base/arguments.js';
import { MIN_MASTERS } from '../cluster-plan.js';
import type { ServerGroup } from './groups.js';
import { acceptsLogin } from './links.js';
import type { ComposedServer } from './servers.js';

/**
 * Call it if no service creates the cluster.
 * @returns no warning for other groups, and for a cluster in which redis-cli could not give each master a replica.
 */
export function guessedTopologyWarning({ kind, nodes }: ServerGroup): string[] {
  const { length } = nodes;
  if (kind !== 'cluster' || length < 2 * MIN_MASTERS) return [];
  // All shards get the same size. If the number of nodes is prime, the last one is left out.
  const shardSize = nodes.findIndex((_, size) => size > 1 && length % size === 0);
  const [listed, replicas] = shardSize < 0 ? [nodes.slice(0, -1), 1] : [nodes, shardSize - 1];
  // Only the first container of a scaled service has a known name.
  const addresses = listed.every(({ hosts }) => hosts.length > 0) ? listed.map(addressOf) : ['ADDRESSES'];
  const login = acceptsLogin(nodes[0], '', '') ? '' : ' -a PASSWORD';
  return [
    escapeControlCharacters(
      `All ${length} nodes of the cluster are masters, because no service is seen to create it. To get replicas, add a service with their image and network, and the command: redis-cli${login} --cluster create ${addresses.join(' ')} --cluster-replicas ${replicas} --cluster-yes`,
    ),
  ];
}

function addressOf({ service, hosts, ports }: ComposedServer): string {
  return `${service.isOnHost ? '127.0.0.1' : hosts[0]}:${ports[0]}`;
}
