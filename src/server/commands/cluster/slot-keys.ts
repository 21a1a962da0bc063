/** CLUSTER KEYSLOT, COUNTKEYSINSLOT and GETKEYSINSLOT: keys by slot. https://redis.io/docs/latest/commands/cluster-getkeysinslot/ */

import { hashSlotOfBytes } from '../../../../fixtures/key-slot.js';
import { isSlot } from '../../cluster/slots/slot-assignment.js';
import { isHiddenAsUnowned } from '../../cluster/slots/unowned-keys.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import { since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  CLUSTER_DISABLED,
  INVALID_SLOT,
  INVALID_SLOT_OR_KEY_COUNT,
  NOT_AN_INTEGER,
  SYNTAX_ERROR,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keywordOf } from '../keywords.js';
import { isError, requiringClusterMode, slotOrError, tooManyArguments } from './subcommand.js';

/** Since Valkey 9.1, CLUSTER KEYSLOT also works outside cluster mode. */
const hashesAnywhere = since({ valkey: '9.1.0' });

/** CLUSTER FLUSHSLOT: deletes a slot's keys with keyspace events, and replicates the command itself. */
function flushSlot(
  _cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  context: CommandContext,
): Reply {
  const slot = slotOrError(argv[2]!);
  if (isError(slot)) return slot;
  if (argv.length > 4) return tooManyArguments(argv);
  const how = keywordOf(argv[3] ?? 'sync');
  if (how !== 'async' && how !== 'sync') return SYNTAX_ERROR;
  deleteKeysInSlot(context, slot);
  return OK;
}

/** Deletes the slot's keys in all databases. */
function deleteKeysInSlot({ node }: CommandContext, slot: number): void {
  for (const database of node.keyspace.databases) {
    for (const key of database.keysInSlot(slot, Number.POSITIVE_INFINITY)) {
      database.delete(key);
      database.signalModified(key);
      node.keyspace.host.notify('g', 'del', key, database.index);
    }
  }
}

export const slotKeyCommands = [
  {
    name: 'flushslot',
    summary: 'Deletes every key of a hash slot.',
    since: { valkey: '9.0.0' },
    group: 'cluster',
    complexity: 'O(N) where N is the number of keys in the target slot',
    arity: -3,
    flags: ['write', 'admin', 'no_async_loading'],
    aclCategories: ['keyspace'],
    run: requiringClusterMode(flushSlot),
  },
  {
    name: 'countkeysinslot',
    summary: 'Reports how many keys of a hash slot this node holds.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 3,
    flags: ['stale'],
    run: requiringClusterMode((cluster, argv, { db }) => {
      const slot = parseInteger(argv[2]!);
      if (slot === null) return NOT_AN_INTEGER;
      if (!isSlot(Number(slot))) return INVALID_SLOT;
      return isHiddenAsUnowned(cluster.state, Number(slot)) ? 0 : db.countInSlot(Number(slot));
    }),
  },
  {
    name: 'getkeysinslot',
    summary: 'Lists keys of a hash slot that this node holds.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the number of requested keys',
    arity: 4,
    flags: ['stale'],
    tips: ['nondeterministic_output'],
    variants: [[until('7.2'), { complexity: 'O(log(N)) where N is the number of requested keys' }]],
    run: requiringClusterMode((cluster, argv, { db }) => {
      const slot = parseInteger(argv[2]!);
      const count = parseInteger(argv[3]!);
      if (slot === null || count === null) return NOT_AN_INTEGER;
      if (!isSlot(Number(slot)) || count < 0) return INVALID_SLOT_OR_KEY_COUNT;
      if (isHiddenAsUnowned(cluster.state, Number(slot))) return [];
      // The keyspace gives the oldest keys first, Redis lists the newest ones first.
      const newestFirst = db.keysInSlot(Number(slot), Number.POSITIVE_INFINITY).reverse();
      return newestFirst.slice(0, Number(count));
    }),
  },
  {
    name: 'keyslot',
    summary: 'Returns the hash slot of a key.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the number of bytes in the key',
    arity: 3,
    flags: ['stale'],
    variants: [[since({ redis: '8.8.0' }), { flags: ['loading', 'stale'] }]],
    run: (context, argv) =>
      context.node.cluster === null && !hashesAnywhere(context.node.version)
        ? CLUSTER_DISABLED
        : hashSlotOfBytes(argv[2]!),
  },
] as const satisfies readonly Command[];
