/**
 * CLUSTER ADDSLOTS, ADDSLOTSRANGE, DELSLOTS, DELSLOTSRANGE and FLUSHSLOTS: change this node's view of slot ownership.
 * https://redis.io/docs/latest/commands/cluster-addslots/
 */
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  FLUSHSLOTS_WITH_KEYS,
  slotGivenTwice,
  slotIsBusy,
  slotIsUnassigned,
  slotRangeReversed,
  wrongArity,
} from '../../resp/errors/index.js';
import { type ErrorReply, OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import { isError, requiringClusterMode, slotOrError } from './subcommand.js';

type Change = 'add' | 'delete';

/** All slot numbers are parsed before any owner is checked. */
function changeSlots(cluster: ClusterStateMachine, argv: readonly ByteString[], change: Change): Reply {
  const slots: number[] = [];
  for (let index = 2; index < argv.length; index++) {
    const slot = slotOrError(argv[index]!);
    if (isError(slot)) return slot;
    slots.push(slot);
  }
  const chosen = new Set<number>();
  for (const slot of slots) {
    const refusal = choose(cluster, slot, change, chosen);
    if (refusal !== null) return refusal;
  }
  return apply(cluster, chosen, change);
}

/** Unlike in changeSlots(), each range is fully checked before the next is parsed. */
function changeSlotRanges(cluster: ClusterStateMachine, argv: readonly ByteString[], change: Change): Reply {
  if (argv.length % 2 === 1)
    return wrongArity(change === 'add' ? 'cluster|addslotsrange' : 'cluster|delslotsrange');
  const chosen = new Set<number>();
  for (let index = 2; index < argv.length; index += 2) {
    const start = slotOrError(argv[index]!);
    if (isError(start)) return start;
    const end = slotOrError(argv[index + 1]!);
    if (isError(end)) return end;
    if (start > end) return slotRangeReversed(start, end);
    for (let slot = start; slot <= end; slot++) {
      const refusal = choose(cluster, slot, change, chosen);
      if (refusal !== null) return refusal;
    }
  }
  return apply(cluster, chosen, change);
}

function choose(
  cluster: ClusterStateMachine,
  slot: number,
  change: Change,
  chosen: Set<number>,
): ErrorReply | null {
  const isAssigned = cluster.state.slots.ownerOf(slot) !== null;
  if (change === 'delete' && !isAssigned) return slotIsUnassigned(slot);
  if (change === 'add' && isAssigned) return slotIsBusy(slot);
  if (chosen.has(slot)) return slotGivenTwice(slot);
  chosen.add(slot);
  return null;
}

/** Applies the change in ascending slot order, as Redis does. */
function apply(cluster: ClusterStateMachine, chosen: ReadonlySet<number>, change: Change): Reply {
  const slots = [...chosen].sort((first, second) => first - second);
  if (change === 'add') cluster.addSlots(slots);
  else cluster.deleteSlots(slots);
  return OK;
}

export const slotCommands = [
  {
    name: 'addslots',
    summary: 'Makes this node the owner of hash slots that have none.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the total number of hash slot arguments',
    arity: -3,
    flags: ['admin', 'stale', 'no_async_loading'],
    run: requiringClusterMode((cluster, argv) => changeSlots(cluster, argv, 'add')),
  },
  {
    name: 'addslotsrange',
    summary: 'Makes this node the owner of ranges of hash slots that have none.',
    since: '7.0.0',
    group: 'cluster',
    complexity:
      'O(N) where N is the total number of the slots between the start slot and end slot arguments.',
    arity: -4,
    flags: ['admin', 'stale', 'no_async_loading'],
    run: requiringClusterMode((cluster, argv) => changeSlotRanges(cluster, argv, 'add')),
  },
  {
    name: 'delslots',
    summary: 'Makes this node forget who owns the given hash slots.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the total number of hash slot arguments',
    arity: -3,
    flags: ['admin', 'stale', 'no_async_loading'],
    run: requiringClusterMode((cluster, argv) => changeSlots(cluster, argv, 'delete')),
  },
  {
    name: 'delslotsrange',
    summary: 'Makes this node forget who owns ranges of hash slots.',
    since: '7.0.0',
    group: 'cluster',
    complexity:
      'O(N) where N is the total number of the slots between the start slot and end slot arguments.',
    arity: -4,
    flags: ['admin', 'stale', 'no_async_loading'],
    run: requiringClusterMode((cluster, argv) => changeSlotRanges(cluster, argv, 'delete')),
  },
  {
    name: 'flushslots',
    summary: 'Gives up every hash slot of this node.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 2,
    flags: ['admin', 'stale', 'no_async_loading'],
    run: requiringClusterMode((cluster) => {
      if (cluster.state.host.keys.totalKeys() !== 0) return FLUSHSLOTS_WITH_KEYS;
      cluster.flushSlots();
      return OK;
    }),
  },
] as const satisfies readonly Command[];
