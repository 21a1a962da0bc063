/** What depends on time in a deployment, other than TTLs. advance() on real servers cannot skip it. */

import type { ActivityInProgress } from '../../backends/backend.js';
import type { DeploymentState } from '../deployment-state.js';
import { ClientFault } from '../faults/client-faults.js';
import type { Fault } from '../faults/fault.js';
import type { BlockedClient } from '../types.js';

interface KitSubset extends DeploymentState {
  readonly faults: { readonly active: readonly Fault[] };
  readonly clients: { readonly blockedClients: readonly BlockedClient[] };
}

/**
 * Describes what would change as time passes, such as a blocked client or a failover; null if nothing would.
 */
export function activityInProgress(kit: KitSubset): ActivityInProgress | null {
  const lasting = whatLasts(kit);
  return lasting === null ? kit.topology.whatIsPending() : { description: lasting, isTransient: false };
}

function whatLasts({ members, faults, clients, network }: KitSubset): string | null {
  const paused = members.find(({ state }) => state === 'paused');
  if (paused !== undefined) return `${paused.name} is paused`;
  // Faults on clients depend on time only while they delay a command or a reply, which is checked below.
  const fault = faults.active.find((one) => !(one instanceof ClientFault));
  if (fault !== undefined) return `a fault is active (${fault.description})`;
  const [client] = clients.blockedClients;
  if (client !== undefined) return `a client is blocked in ${client.command}`;
  if (network.heldUntil.size > 0) return 'a fault is delaying a command or a reply';
  return null;
}
