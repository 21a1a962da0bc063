/**
 * Runs the steps between two tests, in this order: end the faults, let the clients reconnect, and delete or
 * replace the data.
 */

import type { BetweenTestsPlan } from '../../../api/between-tests-plan.js';
import { realNowMs } from '../../../runtime/natives.js';
import type { ResetBaseline } from '../../backends/backend.js';
import type { DeploymentClients } from '../clients/clients.js';
import type { DeploymentState } from '../deployment-state.js';
import type { ActiveFaults } from '../faults/active-faults.js';
import type { TestNode } from '../nodes/test-node.js';
import type { DeploymentTime } from '../time/time.js';
import {
  awaitReleasedCommands,
  holdClientCommands,
  markScriptsLost,
  releaseClientCommands,
  repairConnections,
} from './kept-clients.js';
import type { RemovedNodePorts } from './removed-node-ports.js';
import type { MonotonicIdMode } from './stream-ids.js';

export type KitSubset = DeploymentState & {
  readonly time: DeploymentTime;
  readonly faults: ActiveFaults;
  readonly clients: DeploymentClients;
  readonly addresses: { restore(): void };
  readonly hostnames: { remember(): void; clear(): void };
  readonly lifecycle: { readonly removedNodePorts: RemovedNodePorts; flush(): Promise<void> };
  clearHistory(rewinds: boolean): void;
};

/**
 * Prepares the nodes, their clients and their data for the next test.
 * @param plan is read at each step, because a reset() that overlaps this one can ask for more.
 */
export async function runBetweenTests(
  kit: KitSubset,
  baseline: ResetBaseline,
  plan: BetweenTestsPlan,
): Promise<void> {
  const { reconnecting, streamIds } = kit.clients;
  const { nodes } = plan;
  reconnecting.endTest();
  if (nodes === 'reset') streamIds.readers.endTest();

  // End the faults.
  if (nodes === 'reset') await resetNodes(kit, baseline, plan);
  else if (nodes !== 'keep') await nodes();
  const down = nodes === 'reset' ? [] : kit.members.filter(refusesClients);

  // Let the clients return. They subscribe again, and send the commands that they have queued.
  const canReturn = down.length === 0 || !kit.nodes.masters.every(refusesClients);
  const waits = plan.waitMs > 0 && canReturn && (await reconnecting.areWorthAWait());
  const reloads = plan.waitMs > 0 && down.length === 0;
  const realStartMs = realNowMs();
  if (waits || (reloads && reconnecting.haveStaleSlotMaps)) giveData(kit, plan);
  if (waits) await reconnecting.wait(plan, down);

  // Make cluster clients reload the slot maps that they have from the last test.
  const haveReloaded = reloads && (await reconnecting.reloadSlotMaps(plan, realNowMs() - realStartMs));

  // Delete or replace the data, including what the returning clients have just written.
  if (nodes === 'reset') {
    const isUsed = haveReloaded || (waits && hasData(plan)) || (plan.waitMs > 0 && reconnecting.haveReturned);
    if (isUsed) await restoreBaseline(kit, baseline, plan);
    streamIds.beginTest(risingStreams(kit));
    kit.clearHistory(rewinds(kit, plan));
    // The data is stored after the rewind, so that its TTLs count from the date at which the test begins.
    giveData(kit, plan);
  } else if (plan.data === 'delete') await kit.lifecycle.flush();
  reconnecting.beginTest(down.length > 0);
}

function refusesClients({ state, ports }: TestNode): boolean {
  return state !== 'running' || ports.isRefusing;
}

function hasData({ data }: BetweenTestsPlan): boolean {
  return typeof data === 'function';
}

/**
 * Stores the next test's data, if there is any, and lets the nodes run clients' commands again.
 * restoreBaseline() has held those commands back, so that no client sees the nodes empty.
 */
function giveData(kit: KitSubset, { data }: BetweenTestsPlan): void {
  if (typeof data !== 'function') return;
  kit.clockController.input(data);
  releaseClientCommands(kit);
}

async function resetNodes(kit: KitSubset, baseline: ResetBaseline, plan: BetweenTestsPlan): Promise<void> {
  // Cancelled calls may still change the nodes while they unwind.
  const unwinding = kit.calls.unwinding();
  if (unwinding !== null) await unwinding;
  kit.faults.disposeAll();
  kit.network.retransmitNow();
  if (kit.backend.kind !== 'built-in') await awaitReleasedCommands(kit);
  const forwardFormerPorts = kit.lifecycle.removedNodePorts.beforeReset();
  kit.hostnames.clear();
  if (kit.backend.capabilities.has('start-nodes')) await kit.topology.restore();
  for (const node of kit.members) {
    node.resumeNow();
    node.forgetConnection();
  }
  await repairConnections(kit);
  await kit.backend.retainOnly?.(kit.members.map(({ backendNode }) => backendNode));
  await restoreBaseline(kit, baseline, plan, async () => {
    // Clients that return must not learn the addresses of the last test.
    kit.addresses.restore();
    await forwardFormerPorts();
  });
}

async function restoreBaseline(
  kit: KitSubset,
  baseline: ResetBaseline,
  plan: BetweenTestsPlan,
  afterStart?: () => Promise<void>,
): Promise<void> {
  // The date is not set back while a client is connected. A client may just have closed its connection, so
  // let the nodes notice that first.
  if (plan.rewinds && !rewinds(kit, plan)) await kit.time.settle();
  // Rewind before the nodes load their files, whose keys may have expired by the later date.
  // Starting can take time, so clearHistory() rewinds again.
  if (rewinds(kit, plan)) kit.time.rewind();
  if (hasData(plan)) await holdClientCommands(kit);
  await baseline.restore();
  await afterStart?.();
  markScriptsLost(kit);
  // This wait lets clients see the invalidation of their caches, or the close of their connections.
  await kit.time.settle();
}

/**
 * Whether a client may stay in use after the test, so that its clock must not be set back. It is always false
 * with the option `startTime`, with which the user asks for the date to be set back.
 */
function outlivesTest({ startContext, clients }: KitSubset): boolean {
  return startContext.startTimeMs == null && clients.reconnecting.mayLiveOn;
}

/**
 * Decides for which streams XADD's ids keep rising across the reset. With `startTime`, tests can expect exact
 * ids, so ids rise only where a reader would miss an entry.
 */
function risingStreams(kit: KitSubset): MonotonicIdMode {
  if (outlivesTest(kit)) return 'read';
  return kit.clients.reconnecting.mayLiveOn ? 'followed' : 'none';
}

/**
 * Whether the reset sets the nodes' date back to `startTime` or the real date. In virtual time the
 * application shares that clock, so an application that keeps running would see its Date go backwards.
 */
function rewinds(kit: KitSubset, plan: BetweenTestsPlan): boolean {
  return plan.rewinds && !(plan.application === 'virtual-time' && outlivesTest(kit));
}
