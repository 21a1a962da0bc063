/**
 * Suggests the options `cluster` and `sentinel` when a client expects another topology. Clients hide the
 * node's error behind one of their own, or retry forever.
 */

import { type Address, formatAddress } from '../../kit/routing-rules/hosts.js';
import { warnOnce } from '../../runtime/warn-once.js';
import type { ComposeTargets } from '../addresses/address-book.js';

/**
 * Advice for suites that need a server beside a cluster. The option `cluster` replaces the default server, so
 * standalone clients would get MOVED at port 6379.
 */
export const SERVER_BESIDE_CLUSTER_ADVICE =
  'If the suite uses a standalone server beside the cluster, add "server": {} too. Beside another deployment, list the addresses of the Cluster client in cluster.addresses.';

const HOW_TO_LIST_SENTINELS =
  "Unless their port is 26379, list the client's addresses in sentinel.addresses.";

export const TOPOLOGY_NAMES = { server: 'primary', cluster: 'cluster', sentinel: 'Sentinels' };

export function warnOfMissingSentinels(address: Address, compose?: ComposeTargets): void {
  warnOnce(
    `A connection to ${formatAddress(address)} was refused, because that is an address for Sentinels, and none were started. ${howToStart('sentinel', compose)} If the test expects this failure, list the address in the option unreachable.`,
    'no Sentinels',
  );
}

/**
 * Warns if a node's error reply shows that the client expects a cluster or other Sentinels.
 * @param command the full command name, such as `cluster|slots`.
 */
export function warnOfWrongTopology(command: string, error: string, compose?: ComposeTargets): void {
  // CLUSTER INFO causes no warning, because applications use it to detect the topology.
  if (/^cluster\|(slots|shards)$/i.test(command) && error.includes('cluster support disabled'))
    warnOnce(
      `A Cluster client has reached a node that is not part of a cluster. ${howToStart('cluster', compose, SERVER_BESIDE_CLUSTER_ADVICE)}`,
    );
  else if (/^ERR unknown command .sentinel\b/i.test(error))
    warnOnce(
      `A Sentinel client has reached a node that is not a Sentinel. ${howToStart('sentinel', compose, HOW_TO_LIST_SENTINELS)}`,
    );
  else if (error.includes('No such master with that name'))
    warnOnce(
      `A Sentinel client has asked for a name that the Sentinels do not monitor. Unless the test expects this, ${compose?.examples.sentinel === undefined ? 'set the option sentinel.name to the name that the client uses' : 'give the client the name that they monitor in the Compose file'}.`,
    );
}

/** @param details further advice on the option, for runs in which it applies as usual. */
function howToStart(option: 'cluster' | 'sentinel', compose?: ComposeTargets, ...details: string[]): string {
  const setting = `the option ${option}, as in "redisTestCluster": { "${option}": {} } in package.json.`;
  const usual = [setting, ...details].join(' ');
  if (compose === undefined) return `Set ${usual}`;
  if (compose.replaceable.includes(option))
    return `To replace the skipped Compose service, list the client's addresses in the option ${option}.addresses. They must not be those of a started service.`;
  const example = compose.examples[option];
  return example === undefined
    ? `The Compose file has no ${TOPOLOGY_NAMES[option]}. Leave out --compose, and set ${usual}`
    : howToReachService(option, example);
}

/** The advice for a client whose topology is in the Compose file, at another address than the client's. */
export function howToReachService(topology: keyof typeof TOPOLOGY_NAMES, example: string): string {
  return `Under --compose, no option redirects it to the ${TOPOLOGY_NAMES[topology]}. Give the client the address of a service, such as ${example}.`;
}
