/**
 * XDELEX and XACKDEL: delete entries, with a policy for their references in consumer groups.
 * https://redis.io/docs/latest/commands/xdelex/
 */
import type { ReferencePolicy, StreamValue } from '../../keyspace/values/stream-value.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { ID_COUNT_DIFFERS, ID_COUNT_NOT_POSITIVE, SYNTAX_ERROR } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { StreamId } from '../../structures/stream-id.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { parseStreamIds } from './id-arguments.js';
import { countChange, streamForRead, streamForWrite } from './stream-lookup.js';
import { isReferencePolicy } from './trim-arguments.js';

/** The reply codes for each ID. */
const DELETED = 1;
const NOT_THERE = -1;
const STILL_REFERENCED = 2;

interface DeletionArguments {
  readonly policy: ReferencePolicy;
  readonly ids: readonly ByteString[];
}

/** Parses `[KEEPREF | DELREF | ACKED] IDS numids id ...` at argv[start]. The policy may also come last. */
function parseDeletion(argv: readonly ByteString[], start: number): DeletionArguments | ErrorReply {
  let policy: ReferencePolicy | null = null;
  let ids: readonly ByteString[] | null = null;
  for (let position = start; position < argv.length; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    if (policy === null && isReferencePolicy(option)) {
      policy = option;
    } else if (ids === null && option === 'ids' && position + 1 < argv.length) {
      const count = parseInteger(argv[position + 1]!);
      if (count === null || count <= 0) return ID_COUNT_NOT_POSITIVE;
      const end = position + 2 + Number(count);
      if (end > argv.length) return ID_COUNT_DIFFERS;
      ids = argv.slice(position + 2, end);
      position = end - 1;
    } else {
      return SYNTAX_ERROR;
    }
  }
  return ids === null ? SYNTAX_ERROR : { policy: policy ?? 'keepref', ids };
}

function runXdelex(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const stream = streamForWrite(context, key);
  if (stream instanceof ErrorReply) return stream;
  const given = parseDeletion(argv, 2);
  if (given instanceof ErrorReply) return given;
  if (stream === null) return given.ids.map(() => NOT_THERE);
  const ids = parseStreamIds(given.ids);
  if (ids instanceof ErrorReply) return ids;
  const results = ids.map((id) => deleteEntry(stream, id, given.policy));
  signalDeletions(context, key, results.filter((result) => result === DELETED).length);
  return results;
}

function deleteEntry(stream: StreamValue, id: StreamId, policy: ReferencePolicy): number {
  if (policy === 'acked' && stream.isReferenced(id)) return STILL_REFERENCED;
  if (policy === 'delref') stream.dropReferences(id);
  return stream.delete([id]) === 1 ? DELETED : NOT_THERE;
}

function runXackdel(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const stream = streamForRead(context, key);
  if (stream instanceof ErrorReply) return stream;
  const given = parseDeletion(argv, 3);
  if (given instanceof ErrorReply) return given;
  const group = stream?.groups.get(argv[2]!);
  if (stream === null || group === undefined) return given.ids.map(() => NOT_THERE);
  const ids = parseStreamIds(given.ids);
  if (ids instanceof ErrorReply) return ids;
  let deleted = 0;
  const results = ids.map((id) => {
    if (!group.acknowledge(id)) return NOT_THERE;
    countChange(context);
    const result = deleteEntry(stream, id, given.policy);
    if (result === DELETED) deleted++;
    // An acknowledged ID counts as deleted even if its entry was already gone.
    return result === NOT_THERE ? DELETED : result;
  });
  signalDeletions(context, key, deleted);
  return results;
}

function signalDeletions(context: CommandContext, key: ByteString, deleted: number): void {
  if (deleted === 0) return;
  context.db.signalModified(key, deleted);
  context.notify('t', 'xdel', key);
}

export const xdelex = {
  name: 'xdelex',
  summary: 'Deletes entries of a stream, with or without the references that groups have to them.',
  since: { redis: '8.2.0' },
  group: 'stream',
  complexity: 'O(1) for each entry, whatever the size of the stream.',
  arity: -5,
  flags: ['write', 'fast'],
  aclCategories: ['stream'],
  keySpecs: [oneKey(1, 'RW', 'delete')],
  run: runXdelex,
} as const satisfies Command;

export const xackdel = {
  ...xdelex,
  name: 'xackdel',
  summary: 'Acknowledges entries for a group and deletes them.',
  arity: -6,
  keySpecs: [oneKey(1, 'RW', 'update', 'delete')],
  run: runXackdel,
} as const satisfies Command;
