/** The options that would shorten what a test is waiting for, for messages about a timeout or a slow clock. */
import type { DeploymentClients } from '../clients/clients.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';
import type { DeploymentTime } from './time.js';
import { clockOwners } from './time-control.js';

/** The failure detection timeout that messages suggest, as the manual does. */
const SHORT_DETECTION_MS = 2000;
const USE_SUSPEND =
  'A long advance() runs every timer and poll of the application. To run them only in its first and last minute, pass { suspend: true }.';

export interface RemediesKit extends DeploymentState {
  readonly links: { silences(traffic: 'replication', one: TestNode, other: TestNode): boolean };
  readonly time: Pick<DeploymentTime, 'wouldSuspendAt'>;
  readonly clients: Pick<DeploymentClients, 'latestOf'>;
}

export function speedUpAdviceFor(kits: readonly RemediesKit[]): string[] {
  const running = kits.filter(({ isStopped }) => !isStopped);
  return [
    ...(running.some(couldSuspend) ? [USE_SUSPEND] : []),
    ...new Set(running.flatMap(remedyForFailover)),
  ];
}

/** Outside virtual time, `suspend` helps only if clients send commands after the first minute of an advance. */
function couldSuspend({ clockController, members, clients, time }: RemediesKit): boolean {
  return (
    clockOwners.get(clockController)?.couldSuspend ??
    members.some((node) => clients.latestOf(node).some(({ atMs }) => time.wouldSuspendAt(atMs)))
  );
}

function remedyForFailover({ topology, links, calls }: RemediesKit): string[] {
  if (calls.some(({ method }) => method?.needsProductionTimeouts === true)) return [];
  const candidate = topology.dataNodes.find((node) => {
    const master = node.state === 'running' ? node.master : null;
    return master != null && (master.state !== 'running' || links.silences('replication', master, node));
  });
  const detection = candidate && topology.failureDetection?.(candidate);
  if (!detection || detection.ms <= SHORT_DETECTION_MS || topology.obstacle?.() !== undefined) return [];
  const { option, ms } = detection;
  return [
    `A failover begins only after the ${option} of ${ms} ms. To shorten it, start the nodes with ${option}: ${SHORT_DETECTION_MS}.`,
  ];
}
