/**
 * Suggests the options `cluster` and `sentinel` when a client expects another topology. Clients hide the
 * node's error behind one of their own, or retry forever.
 */

import { warnOnce } from '../../runtime/warn-once.js';
import { type Address, textOf } from '../routing/hosts.js';

/**
 * Advice for suites that need a server beside a cluster. The option `cluster` replaces the default server, so
 * standalone clients would get MOVED at port 6379.
 */
export const HOW_TO_KEEP_SERVER =
  'If the suite uses a standalone server beside the cluster, add "server": {} too. Beside another deployment, list the addresses of the Cluster client in cluster.addresses.';

export function warnOfMissingSentinels(address: Address): void {
  warnOnce(
    `A connection to ${textOf(address)} was refused, because that is an address for Sentinels, and none were started. ${howToStart('sentinel')} If the test expects this failure, list the address in the option unreachable.`,
    'no Sentinels',
  );
}

/**
 * Warns if a node's error reply shows that the client expects a cluster or other Sentinels.
 * @param command the full command name, such as `cluster|slots`.
 */
export function warnOfWrongTopology(command: string, error: string): void {
  // CLUSTER INFO causes no warning, because applications use it to detect the topology.
  if (/^cluster\|(slots|shards)$/i.test(command) && error.includes('cluster support disabled'))
    warnOnce(
      `A Cluster client has reached a node that is not part of a cluster. ${howToStart('cluster')} ${HOW_TO_KEEP_SERVER}`,
    );
  else if (/^ERR unknown command .sentinel\b/i.test(error))
    warnOnce(
      `A Sentinel client has reached a node that is not a Sentinel. ${howToStart('sentinel')} Unless their port is 26379, list the client's addresses in sentinel.addresses.`,
    );
  else if (error.includes('No such master with that name'))
    warnOnce(
      'A Sentinel client has asked for a name that the Sentinels do not monitor. Unless the test expects this, set the option sentinel.name to the name that the client uses.',
    );
}

function howToStart(option: 'cluster' | 'sentinel'): string {
  return `Set the option ${option}, as in "redisTestCluster": { "${option}": {} } in package.json.`;
}
