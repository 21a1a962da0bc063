/** What takes its time in a cluster beside keys that get older. */

import type { UnderWay } from '../../backends/backend.js';
import type { Network } from '../../network/network.js';
import type { BlockedClient } from '../clients/clients.js';
import { ClientFault } from '../faults/client-fault.js';
import type { Fault } from '../faults/fault.js';
import type { TestNode } from '../nodes/test-node.js';
import type { Topology } from '../topology.js';

/** Null: nothing does. */
export function whatIsUnderWay(
  nodes: readonly TestNode[],
  faults: readonly Fault[],
  blocked: readonly BlockedClient[],
  network: Network,
  topology: Topology,
): UnderWay | null {
  const lasting = whatLasts(nodes, faults, blocked, network);
  if (lasting !== null) return { words: lasting, isPassing: false };
  const problem = topology.problem('ok');
  return problem === null ? null : { words: problem, isPassing: true };
}

function whatLasts(
  nodes: readonly TestNode[],
  faults: readonly Fault[],
  blocked: readonly BlockedClient[],
  network: Network,
): string | null {
  const absent = nodes.find(({ state }) => state !== 'running');
  if (absent !== undefined) return `${absent.name} is ${absent.state}`;
  // What strikes clients takes no time, unless it holds something back.
  const fault = faults.find((one) => !(one instanceof ClientFault));
  if (fault !== undefined) return `a fault is in force (${fault.description})`;
  const [client] = blocked;
  if (client !== undefined) return `a client waits in ${client.command}`;
  if (network.heldUntil.size > 0) return 'something is held back from a client';
  return null;
}
