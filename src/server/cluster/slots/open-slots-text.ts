/**
 * Encodes the open slots that a Valkey master sends to replicas in its RDB: `<slot><<source>,` for an importing slot
 * and `<slot>><target>,` for a migrating one (cluster_legacy.c, clusterEncodeOpenSlotsAuxField).
 */

import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { NODE_ID_LENGTH } from '../constants.js';
import { ClusterNode } from '../membership/cluster-node.js';
import { isSlot } from './slot-assignment.js';
import { replicatesSetSlot } from './slot-commands.js';

const OPEN_SLOT = new RegExp(`(\\d+)([<>])(.{${NODE_ID_LENGTH}}),`, 'gs');

/** The encoded open slots; null if no slot is open, or the release does not replicate open slots. */
export function encodeOpenSlots({ version, slots }: ClusterState): string | null {
  const { importingFrom, migratingTo } = slots;
  if (!replicatesSetSlot(version) || importingFrom.size + migratingTo.size === 0) return null;
  const list = (open: ReadonlyMap<number, ClusterNode>, sign: string) =>
    [...open].map(([slot, { id }]) => `${slot}${sign}${id},`).join('');
  return list(importingFrom, '<') + list(migratingTo, '>');
}

/** Applies the master's open slots on a replica. */
export function applyOpenSlots(state: ClusterState, text: string): void {
  if (!replicatesSetSlot(state.version)) return;
  for (const [, digits, sign, id] of text.matchAll(OPEN_SLOT)) {
    const slot = Number(digits);
    if (!isSlot(slot)) return;
    const open = sign === '<' ? state.slots.importingFrom : state.slots.migratingTo;
    open.set(slot, nodeOf(state, id!));
    state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
  }
}

/** Finds a node by id. An unknown one is added without flags, as when nodes.conf is read. */
function nodeOf({ nodes, host }: ClusterState, id: string): ClusterNode {
  const known = nodes.get(id);
  if (known !== undefined) return known;
  const node = new ClusterNode(id, host.random.hex(NODE_ID_LENGTH), 0, host.nowMs());
  nodes.add(node);
  return node;
}
