/** XGROUP and XACK: consumer groups and what they acknowledge. https://redis.io/docs/latest/commands/xgroup-create/ */
import { UNKNOWN_ENTRIES_READ } from '../../keyspace/values/consumer-group.js';
import type { StreamValue } from '../../keyspace/values/stream-value.js';
import { since } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import {
  BUSY_GROUP,
  ENTRIES_READ_NEGATIVE,
  INVALID_STREAM_ID,
  NOT_AN_INTEGER,
  noSuchGroupOfKey,
  unknownSubcommandOrArity,
  XGROUP_NEEDS_KEY,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import { MIN_STREAM_ID, type StreamId } from '../../structures/stream-id.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import { mustObeyClient } from '../session.js';
import { parseStreamId, parseStreamIdOrMinMax, parseStreamIds } from './id-arguments.js';
import { countChange, newStream, type StreamGroup, streamForRead, streamForWrite } from './stream-lookup.js';

export const hasEntriesRead = since('7.0');
const limitsEntriesRead = since({ redis: '8.2.2' });

interface GroupOptions {
  readonly makesStream: boolean;
  readonly entriesRead: bigint;
}

export function runXgroupCreate(context: CommandContext, argv: readonly ByteString[]): Reply {
  const options = parseGroupOptions(context, argv, true);
  if (options instanceof ErrorReply) return options;
  const key = argv[2]!;
  let stream = streamForWrite(context, key);
  if (stream instanceof ErrorReply) return stream;
  if (stream === null && !options.makesStream) return XGROUP_NEEDS_KEY;
  if (argv.length > 8) return unknownSubcommandOrArity(argv[0]!, argv[1]!);
  const id = parseLastId(argv[4]!, stream, false);
  if (id === null) return INVALID_STREAM_ID;
  if (stream === null) {
    stream = newStream(context);
    context.db.set(key, stream);
    context.db.signalModified(key, 0);
  }
  if (stream.addGroup(argv[3]!, id, readCount(context, stream, options.entriesRead)) === null)
    return BUSY_GROUP;
  countChange(context);
  context.notify('t', 'xgroup-create', key);
  return OK;
}

export function runXgroupSetId(context: CommandContext, argv: readonly ByteString[]): Reply {
  const options = parseGroupOptions(context, argv, false);
  if (options instanceof ErrorReply) return options;
  const found = streamAndGroup(context, argv);
  if (found instanceof ErrorReply) return found;
  const { stream, group } = found;
  if (argv.length !== 5 && argv.length !== 7) return unknownSubcommandOrArity(argv[0]!, argv[1]!);
  const id = parseLastId(argv[4]!, stream, true);
  if (id === null) return INVALID_STREAM_ID;
  group.lastId = id;
  group.entriesRead = readCount(context, stream, options.entriesRead);
  countChange(context);
  context.notify('t', 'xgroup-setid', argv[2]!);
  return OK;
}

export function runXgroupDestroy(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[2]!;
  const stream = streamForWrite(context, key);
  if (stream instanceof ErrorReply) return stream;
  if (stream === null) return XGROUP_NEEDS_KEY;
  if (!stream.groups.delete(argv[3]!)) return 0;
  countChange(context);
  context.notify('t', 'xgroup-destroy', key);
  // Clients blocked on the group get an error.
  context.node.blockedOnKeys.signalReady(context.db.index, key);
  return 1;
}

export function runXgroupCreateConsumer(context: CommandContext, argv: readonly ByteString[]): Reply {
  const found = streamAndGroup(context, argv);
  if (found instanceof ErrorReply) return found;
  const name = argv[4]!;
  if (found.group.consumers.has(name)) return 0;
  found.group.addConsumer(name, context.nowMs);
  countChange(context);
  context.notify('t', 'xgroup-createconsumer', argv[2]!);
  return 1;
}

/** Replies with the number of the consumer's pending entries, which are dropped. */
export function runXgroupDelConsumer(context: CommandContext, argv: readonly ByteString[]): Reply {
  const found = streamAndGroup(context, argv);
  if (found instanceof ErrorReply) return found;
  const consumer = found.group.consumers.get(argv[4]!);
  if (consumer === undefined) return 0;
  const pending = consumer.pending.size;
  found.group.deleteConsumer(consumer);
  countChange(context);
  context.notify('t', 'xgroup-delconsumer', argv[2]!);
  return pending;
}

export function runXack(context: CommandContext, argv: readonly ByteString[]): Reply {
  const stream = streamForRead(context, argv[1]!);
  if (stream instanceof ErrorReply) return stream;
  const group = stream?.groups.get(argv[2]!);
  if (group === undefined) return 0;
  const ids = parseStreamIds(argv.slice(3));
  if (ids instanceof ErrorReply) return ids;
  let acknowledged = 0;
  for (const id of ids) if (group.acknowledge(id)) acknowledged++;
  countChange(context, acknowledged);
  return acknowledged;
}

/** Redis 6.2 checks the key and the group before the subcommand and its arguments. */
export function xgroupErrorBefore70(context: CommandContext, argv: readonly ByteString[]): ErrorReply {
  const unknown = unknownSubcommandOrArity(argv[0]!, argv[1]!);
  if (argv.length < 4) return unknown;
  const found = ['setid', 'createconsumer', 'delconsumer'].includes(keywordAt(argv, 1))
    ? streamAndGroup(context, argv)
    : (streamForWrite(context, argv[2]!) ?? XGROUP_NEEDS_KEY);
  return found instanceof ErrorReply ? found : unknown;
}

/** Since Redis 8.2.2, ENTRIESREAD is capped at the number of entries added. */
function readCount({ node }: CommandContext, stream: StreamValue, given: bigint): bigint {
  return limitsEntriesRead(node.version) && given > stream.entriesAdded ? stream.entriesAdded : given;
}

/** Parses MKSTREAM and ENTRIESREAD, before the key is looked up. */
function parseGroupOptions(
  context: CommandContext,
  argv: readonly ByteString[],
  isCreate: boolean,
): GroupOptions | ErrorReply {
  // Redis 6.2 has no ENTRIESREAD. But our 6.2 nodes write the replication stream and AOF of 7.0, so they accept it
  // from there.
  if (
    !hasEntriesRead(context.node.version) &&
    !mustObeyClient(context.session) &&
    argv.length > (isCreate ? 6 : 5)
  )
    return xgroupErrorBefore70(context, argv);
  let makesStream = false;
  let entriesRead = UNKNOWN_ENTRIES_READ;
  for (let position = 5; position < argv.length; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    if (isCreate && option === 'mkstream') {
      makesStream = true;
    } else if (option === 'entriesread' && position + 1 < argv.length) {
      const given = parseInteger(argv[++position]!);
      if (given === null) return NOT_AN_INTEGER;
      if (given < UNKNOWN_ENTRIES_READ) return ENTRIES_READ_NEGATIVE;
      entriesRead = BigInt(given);
    } else {
      return unknownSubcommandOrArity(argv[0]!, argv[1]!);
    }
  }
  return { makesStream, entriesRead };
}

function parseLastId(text: ByteString, stream: StreamValue | null, takesEdges: boolean): StreamId | null {
  if (asCString(text) === '$') return stream?.lastId ?? MIN_STREAM_ID;
  return takesEdges ? parseStreamIdOrMinMax(text) : parseStreamId(text);
}

function streamAndGroup(context: CommandContext, argv: readonly ByteString[]): StreamGroup | ErrorReply {
  const stream = streamForWrite(context, argv[2]!);
  if (stream instanceof ErrorReply) return stream;
  if (stream === null) return XGROUP_NEEDS_KEY;
  const group = stream.groups.get(argv[3]!);
  return group === undefined ? noSuchGroupOfKey(argv[2]!, argv[3]!) : { stream, group };
}
