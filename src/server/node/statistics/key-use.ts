/** Which slots and keys commands use, for CLUSTER SLOT-STATS and HOTKEYS (cluster_slot_stats.c of Valkey). */

import { hashSlotOfBytes } from '../../../../fixtures/key-slot.js';
import type { SlotStats } from '../../cluster/slots/slot-stats.js';
import { requestLength } from '../../commands/connection/describe-client.js';
import type { NodeContext } from '../../commands/context.js';
import type { KnownCommand } from '../../commands/known-command.js';
import type { Transaction } from '../../commands/session.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { ClientSession } from '../clients/client-session.js';
import { slotOfCommand, slotOfQueue } from '../execution/slot-of-command.js';

/**
 * Most commands take no virtual time, so HOTKEYS counts at least this much. Otherwise it could not rank keys.
 */
const LEAST_US = 1;
/** MULTI has no slot: its bytes count with those of EXEC. */
const MULTI_BYTES = requestLength(['multi']);

export interface CommandCost {
  readonly replyBytes: number;
  readonly durationUs: number;
  /** The transaction that EXEC ran. */
  readonly transaction: Transaction | null;
}

/** Counts a command that has run. For SLOT-STATS, a blocked one counts when it runs again. */
export function countKeyUse(
  node: NodeContext,
  session: ClientSession,
  command: KnownCommand,
  argv: readonly ByteString[],
  { replyBytes, durationUs, transaction }: CommandCost,
): void {
  const { hotKeys, cluster } = node;
  const stats = keptStats(node);
  if (stats === null && hotKeys == null) return;
  const keys = command.keyPositions(argv).map((position) => argv[position] as ByteString);
  const slot = cluster === null ? null : slotOfFirst(keys);
  if (session.blocked === null) {
    const isExec = command.fullName === 'exec' && transaction !== null;
    const usedSlot = isExec ? slotOfQueue(transaction) : slot;
    const bytesIn = bytesOf(session, argv) + (isExec ? MULTI_BYTES : 0);
    if (usedSlot !== null) stats?.add(usedSlot, { cpuUs: durationUs, bytesIn, bytesOut: replyBytes });
  }
  const us = Math.max(durationUs, LEAST_US);
  hotKeys?.add({ keys, slot, us, bytes: requestLength(argv) + replyBytes }, node.clock.nowMs(), node.random);
}

/** Counts the input bytes of a queued command. */
export function countQueued(
  node: NodeContext,
  session: ClientSession,
  command: KnownCommand,
  argv: readonly ByteString[],
): void {
  const stats = keptStats(node);
  const slot = stats === null ? null : slotOfCommand(command, argv);
  if (slot !== null) stats?.add(slot, { bytesIn: bytesOf(session, argv) });
}

/** Counts a replicated command once for each replica. */
export function countReplicated(node: NodeContext, argv: readonly ByteString[]): void {
  const { length } = node.replication.replicas;
  const stats = length === 0 ? null : keptStats(node);
  const command = stats === null ? undefined : node.commands.resolve(argv);
  const slot = command === undefined ? null : slotOfCommand(command, argv);
  if (slot !== null) stats?.add(slot, { bytesOut: length * requestLength(argv) });
}

/** Counts shard messages as output of the channel's slot. */
export function countShardMessage(node: NodeContext, channel: ByteString, bytes: number): void {
  keptStats(node)?.add(hashSlotOfBytes(channel), { bytesOut: bytes });
}

function keptStats({ cluster, config }: NodeContext): SlotStats | null {
  return cluster !== null && config.values['cluster-slot-stats-enabled'] !== 'no'
    ? cluster.state.slots.usage
    : null;
}

function bytesOf({ decoder }: ClientSession, argv: readonly ByteString[]): number {
  // An inline command has spaces between its words and ends with CRLF.
  return decoder.wasInline ? argv.join(' ').length + 2 : requestLength(argv);
}

function slotOfFirst([key]: readonly ByteString[]): number | null {
  return key === undefined ? null : hashSlotOfBytes(key);
}
