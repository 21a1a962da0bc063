/** Ends unfinished slot migrations by the state of the nodes, as redis-cli --cluster fix does. */

import { RedisTestClusterError } from '../../../../base/error.js';
import { inValkey } from '../../../../server/releases/since.js';
import type { Kit } from '../../../components/kit.js';
import { runOnNode } from '../../../components/nodes/admin-commands.js';
import { clusterStateOf } from '../../../components/nodes/cluster-state-of.js';
import type { TestNode } from '../../../components/nodes/test-node.js';
import { keysOfSlot, migrateKeys, sendSetSlot } from './node-commands.js';
import { untilSettled } from './settling.js';

/** The number of keys per MIGRATE. */
const BATCH = 100;
/**
 * How long to wait, in virtual time, for the source and the target to notice a cancelled atomic migration.
 */
const LIMIT_MS = 60_000;

/** Cancels the atomic slot migrations of these nodes, which must be running and built in. */
export async function cancelAtomicMigrations(kit: Kit, nodes: readonly TestNode[]): Promise<void> {
  if (nodes.length === 0) return;
  for (const node of nodes) {
    const cancel = inValkey(node.version) ? ['CANCELSLOTMIGRATIONS'] : ['MIGRATION', 'CANCEL', 'ALL'];
    await runOnNode(node, kit.clockController, 'CLUSTER', ...cancel).catch(unlessRefused);
  }
  const migrations = nodes.flatMap(({ process }) => process.node.slotMigrations ?? []);
  kit.clockController.input(() => {
    for (const { holds } of migrations) holds.release();
  });
  await kit.time.runUntil(() => migrations.every(({ isActive }) => !isActive), { timeout: LIMIT_MS });
}

/**
 * Ends the key-by-key migrations of these slots. Each slot stays with its present owner, which gets the keys
 * that other masters have of it.
 */
export async function closeOpenSlotsAtOwner(kit: Kit, slots: readonly number[]): Promise<void> {
  if (slots.length === 0) return;
  // Wait until the nodes agree on the slots' owners, because a migration's target may have just taken one.
  await untilSettled(kit);
  for (const slot of slots) await closeSlot(kit, slot).catch(unlessRefused);
  await kit.time.advance(0);
}

async function closeSlot({ members, clockController, topology }: Kit, slot: number): Promise<void> {
  const masters = members.filter(({ state, role }) => state === 'running' && role === 'master');
  const epochOf = (node: TestNode): number => topology.epochOfClaim(node, slot) ?? -1;
  const [owner] = masters.toSorted((one, other) => epochOf(other) - epochOf(one));
  if (owner === undefined || epochOf(owner) < 0) return;
  // Make the slot stable on its owner first, which would otherwise answer the returning keys with ASK.
  await sendSetSlot(clockController, owner, [slot], 'STABLE');
  for (const node of masters.filter((master) => master !== owner)) {
    // Tell the node the slot's current owner. Redis ignores gossip about a slot that it is importing, and
    // refuses MIGRATE while it knows no live owner.
    if (epochOf(node) < 0 && clusterStateOf(node)?.slots.ownerOf(slot)?.id !== owner.id)
      await sendSetSlot(clockController, node, [slot], 'NODE', owner.id);
    let keys = keysOfSlot(node, slot, BATCH);
    // A node that does not own the slot runs MIGRATE only while the slot is marked as importing.
    if (keys.length > 0 && epochOf(node) < 0)
      await sendSetSlot(clockController, node, [slot], 'IMPORTING', owner.id);
    for (; keys.length > 0; keys = keysOfSlot(node, slot, BATCH))
      await migrateKeys(clockController, node, owner, keys, 'REPLACE');
    await sendSetSlot(clockController, node, [slot], 'STABLE');
  }
}

/**
 * Ignores a refused command, so that the other slots are still repaired. A node refuses if it has become a
 * replica, or if the test has configured it to.
 */
function unlessRefused(error: unknown): void {
  if (!(error instanceof RedisTestClusterError && error.code === 'COMMAND_FAILED')) throw error;
}
