/** The options that would shorten what a test is waiting for, for messages about a timeout or a slow clock. */
import type { Core } from '../core.js';
import type { TestNode } from '../nodes/test-node.js';
import { clockOwners } from './time-control.js';

/** The failure detection timeout that messages suggest, as the manual does. */
const SHORT_DETECTION_MS = 2000;
const USE_SUSPEND =
  'A long advance() runs every timer and poll of the application. To run them only in its first and last minute, pass { suspend: true }.';

export interface WaitingNodes extends Core {
  readonly links: { silences(traffic: 'replication', one: TestNode, other: TestNode): boolean };
}

export function remediesFor(kits: readonly WaitingNodes[]): string[] {
  const running = kits.filter(({ isStopped }) => !isStopped);
  const isAdvancing = running.some(({ pump }) => clockOwners.get(pump)?.couldSuspend === true);
  return [...(isAdvancing ? [USE_SUSPEND] : []), ...new Set(running.flatMap(remedyForFailover))];
}

function remedyForFailover({ topology, links }: WaitingNodes): string[] {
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
