/**
 * Moves empty slots in bulk: the target takes whole ranges with CLUSTER DELSLOTS and ADDSLOTS. Only the last
 * slot is migrated normally, which raises the target's config epoch and makes it announce all of them.
 * This shortcut has two races to avoid. Until the epoch is raised, a heartbeat of the source takes the ranges
 * back. Until the source knows the new owner, it acknowledges writes that it then deletes.
 */

import type { CommandArgument } from '../../../../api/types/nodes.js';
import { realNowMs } from '../../../../runtime/natives.js';
import { SlotBitmap } from '../../../../server/cluster/slots/slot-bitmap.js';
import { isSince } from '../../../../server/releases/since.js';
import type { Kit } from '../../../components/kit.js';
import { pipelineOnNode } from '../../../components/nodes/admin-commands.js';
import { clusterStateOf } from '../../../components/nodes/cluster-state-of.js';
import type { TestNode } from '../../../components/nodes/test-node.js';
import { shouldGetSetSlot } from './membership.js';
import { keysOfSlot, sendSetSlot } from './node-commands.js';

/** Real time to wait for real servers to learn of a new owner by gossip. */
const GOSSIP_MS = 2000;

/**
 * Gives empty slots to another master.
 * @returns the slots that were handed over. The others have got a key meanwhile, and need a migration.
 */
export async function handOverEmptySlots(
  kit: Kit,
  from: TestNode,
  to: TestNode,
  slots: readonly number[],
): Promise<readonly number[]> {
  if (from.backendNode.builtIn === null) return await handOverOnServers(kit, from, to, slots);
  const isEmpty = (slot: number): boolean => keysOfSlot(from, slot, 1).length === 0;
  let empty = slots;
  const replies: Promise<unknown>[] = [];
  while (empty.length > 0 && replies.length === 0) {
    const last = empty.at(-1) as number;
    await sendSetSlot(kit.clockController, to, [last], 'IMPORTING', from.id);
    kit.assertRunning();
    // All of this runs in one clockController.input() call, during which no time passes and no client's command is read.
    kit.clockController.input(() => {
      empty = empty.filter(isEmpty);
      if (empty.at(-1) === last) replies.push(...sendHandover(kit, from, to, empty));
    });
  }
  await Promise.all(replies);
  return empty;
}

/**
 * Sends the commands that transfer empty slots. Built-in nodes run these commands before this function
 * returns.
 * @returns their replies.
 */
function sendHandover(kit: Kit, from: TestNode, to: TestNode, slots: readonly number[]): Promise<unknown>[] {
  const { clockController, members, links } = kit;
  const replies = claimPipelines(to, slots).map((commands) => pipelineOnNode(to, clockController, commands));
  const tell = (node: TestNode, told: readonly number[], form: 'pipeline' | 'transaction'): void => {
    // Deliver the due bus messages first, so that nodes which learn the new owner from them need no SETSLOT.
    clockController.clock.runDue();
    if (node.state !== 'running' || node.role !== 'master') return;
    const commands = told
      .filter((slot) => !seesOwner(node, slot, to))
      .map((slot) => ['CLUSTER', 'SETSLOT', slot, 'NODE', to.id]);
    if (commands.length > 0)
      replies.push(
        pipelineOnNode(
          node,
          clockController,
          form === 'pipeline' ? commands : [['MULTI'], ...commands, ['EXEC']],
        ),
      );
  };
  // Send SETSLOT in a transaction, where Valkey does not wait for its replicas to acknowledge it. They learn
  // the new owner from the cluster bus.
  tell(to, slots.slice(-1), 'transaction');
  const taken = slots.filter((slot) => seesOwner(to, slot, to));
  const others = members.filter((node) => node.isRunning && shouldGetSetSlot(kit, node, from, to));
  for (const node of new Set([from, ...others])) {
    const hasSlowReplica = node.replicas.some((replica) => links.disturbs('replication', node, replica));
    // Detect that the source is giving away its last slot. That SETSLOT must not wait for the source's
    // replicas, because they switch to the slot's new owner and never acknowledge the command.
    const isEmptied =
      node === from && node.replicas.length > 0 && clusterStateOf(node)?.myself.slots.count === taken.length;
    if (!hasSlowReplica) tell(node, isEmptied ? taken.slice(0, -1) : taken, 'pipeline');
    tell(node, taken, 'transaction');
  }
  return replies;
}

/**
 * Transfers empty slots between real servers. Clients can write between any two commands, so the source holds
 * their writes until it knows the new owner.
 */
async function handOverOnServers(
  kit: Kit,
  from: TestNode,
  to: TestNode,
  slots: readonly number[],
): Promise<readonly number[]> {
  let empty: number[] = [];
  await from.backendNode.whileWritesPaused?.(async () => {
    const filled = await from.backendNode.filledSlots(slots);
    empty = slots.filter((slot) => !filled.has(slot));
    const last = empty.at(-1);
    if (last === undefined) return;
    await pipelineOnNode(to, kit.clockController, [['CLUSTER', 'BUMPEPOCH']]);
    await sendSetSlot(kit.clockController, to, [last], 'IMPORTING', from.id);
    for (const commands of claimPipelines(to, empty)) await pipelineOnNode(to, kit.clockController, commands);
    await kit.time.advance(0);
    const isUnaware = (node: TestNode): boolean => node.state === 'running' && !seesOwner(node, last, to);
    for (const endMs = realNowMs() + GOSSIP_MS; kit.members.some(isUnaware) && realNowMs() < endMs; )
      await kit.time.advance(0);
  });
  return empty;
}

/**
 * Builds the pipelines that make `to` the owner of empty slots. It must already be importing the last slot.
 */
function claimPipelines(to: TestNode, slots: readonly number[]): CommandArgument[][][] {
  const others = slots.slice(0, -1);
  const takeLast = [['CLUSTER', 'SETSLOT', ...slots.slice(-1), 'NODE', to.id]];
  if (others.length === 0) return [takeLast];
  const bitmap = new SlotBitmap();
  for (const slot of others) bitmap.addRange(slot, slot);
  const [form, numbers] = isSince(to.version, '7.0')
    ? ['SLOTSRANGE', bitmap.ranges.flat()]
    : ['SLOTS', others];
  return [['DEL', 'ADD'].map((verb) => ['CLUSTER', verb + form, ...numbers]), takeLast];
}

function seesOwner(viewer: TestNode, slot: number, owner: TestNode): boolean {
  return clusterStateOf(viewer)?.slots.ownerOf(slot)?.id === owner.id;
}
