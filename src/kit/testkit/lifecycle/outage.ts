/** Ends a test's outage for the hooks that run before the next reset. The data, the roles and the slots stay. */
import { realNowMs } from '../../../runtime/natives.js';
import type { Core } from '../core.js';
import type { ActiveFaults } from '../faults/active-faults.js';
import type { TestNode } from '../nodes/test-node.js';
import type { Time } from '../time/time.js';
import { releaseClients, repairConnections } from './kept-clients.js';

type Parts = Core & { readonly time: Time; readonly faults: ActiveFaults };

/** With the default node timeout, a master that was flagged as failed is accepted again after 30 s. */
const MAX_RECOVERY = '40s';

/** With `betweenTests: 'rollback'`: what gives a node the users, directives and scripts of the application's start. */
export const startSettings = new WeakMap<TestNode, () => void>();

export function hasOutage({ faults, members }: Parts): boolean {
  return faults.active.length > 0 || members.some(isUnresponsive);
}

function isUnresponsive({ state, instance }: TestNode): boolean {
  if (state !== 'running') return true;
  const node = instance.builtIn?.node;
  if (node !== undefined && (node.isStarting || node.pause.of('client-command') !== null)) return true;
  return [...instance.node.sessions.values()].some(({ hasFault }) => hasFault);
}

/** @param realEndMs the real time at which it stops waiting for the nodes to serve again. */
export async function endOutage(kit: Parts, realEndMs: number): Promise<void> {
  // Clients do not need the replicas to be in sync.
  const isOver = (): boolean => realNowMs() >= realEndMs || kit.topology.problem('ok', () => true) === null;
  // A restarted master would answer CLUSTERDOWN for two seconds, which is longer than ioredis retries.
  for (const { isRunning, instance } of kit.members) if (!isRunning) instance.builtIn?.holdClients();
  try {
    await bringBack(kit);
    await keepingLead(kit, () => kit.time.runUntil(isOver, { timeout: MAX_RECOVERY }));
  } finally {
    releaseClients(kit);
  }
}

async function bringBack(kit: Parts): Promise<void> {
  const { members, pump } = kit;
  kit.faults.disposeAll();
  // The end of refuseConnections() has only begun to open the port.
  await Promise.all(members.map(({ ports }) => ports.settled()));
  kit.network.retransmitNow();
  for (const node of members) node.resumeNow();
  // A node that cannot start must not keep the others down.
  for (const node of members) if (!node.isRunning) await restartWithData(node).catch(() => undefined);
  pump.input(() => {
    for (const { builtIn } of members.map(({ instance }) => instance))
      builtIn?.deliver(() => {
        if (builtIn.node.isStarting) builtIn.node.finishLoading();
        builtIn.node.pause.unpause('client-command');
      });
  });
  await repairConnections(kit);
}

/** A real server that was killed while it was paused could not save its data. The next test still needs the server. */
export async function restartWithData(node: TestNode): Promise<void> {
  try {
    await node.restart({ data: 'kept' });
  } catch (error) {
    if (Object(error).code !== 'UNSUPPORTED') throw error;
    await node.restart();
  }
  startSettings.get(node)?.();
}

/** Sets the nodes' date back afterwards, if the application's Date has not taken part in the fast-forward. */
export async function keepingLead(kit: Parts, fastForward: () => Promise<unknown>): Promise<void> {
  const leadMs = leadOf(kit);
  await fastForward();
  if (leadMs !== null) kit.pump.shift(Math.min(0, leadMs - (leadOf(kit) ?? leadMs)));
}

/** How far the clock of built-in nodes is ahead of the wall clock; null unless it flows with it. */
export function leadOf({ isStopped, backend, pump, time }: Parts): number | null {
  if (isStopped || backend.kind !== 'built-in' || pump.mode !== 'flowing' || time.hasCommonClock) return null;
  return Math.round(time.now() - realNowMs());
}
