/** XREAD and XREADGROUP: new entries of several streams, waiting for them when asked to. https://redis.io/docs/latest/commands/xread/ */

import type { ConsumerGroup } from '../../keyspace/values/consumer-group.js';
import type { StreamValue } from '../../keyspace/values/stream-value.js';
import type { RedisVersion } from '../../releases/releases.js';
import { allOf, inValkey, since, until } from '../../releases/since.js';
import { asCString, type ByteString } from '../../resp/byte-string.js';
import {
  BLOCKED_GROUP_GONE,
  BLOCKED_STREAM_GONE,
  DOLLAR_IN_XREADGROUP,
  GREATER_IN_XREAD,
  INVALID_STREAM_ID,
  LAST_ID_IS_ZERO,
  noSuchGroupToRead,
  PLUS_IN_XREADGROUP,
} from '../../resp/errors/index.js';
import { ErrorReply, MapReply, NULL_ARRAY, type Reply } from '../../resp/reply.js';
import { formatStreamId, MAX_STREAM_ID, MIN_STREAM_ID, type StreamId } from '../../structures/stream-id.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { positionsOfSpecs } from '../key-positions.js';
import { claimableEntries, consumerOf, deliverClaimed, deliverNew, deliverPending } from './deliver.js';
import { parseStreamId } from './id-arguments.js';
import { keyPositionsOfRead, parseReadArguments, type ReadArguments, streamKeys } from './read-arguments.js';
import { countChange, entriesReply, streamForRead } from './stream-lookup.js';

/** Valkey 8 refuses the ID `+` for a stream whose last ID is 0-0. */
const refusesUnusedStream = allOf(inValkey, until({ valkey: '9.0.0' }));

/** Before 7.2, XREADGROUP with `>` creates its consumer only when there is a new entry. */
const createsConsumersLate = until('7.2');

/** What to read from one stream. */
interface StreamRead {
  readonly key: ByteString;
  /** Read the entries after this ID; null for those new to the group (`>`). */
  readonly after: StreamId | null;
  readonly group: ConsumerGroup | null;
}

/** Before 7.2, the default COUNT of a read that was blocked. */
const COUNT_AFTER_WAIT = 1000;

/** The commands that run again to serve a blocked client before 7.2. They behave slightly differently from new commands. */
const servedCommands = new WeakSet<readonly ByteString[]>();

/** Maps a blocked command, with `$` replaced by IDs, to the command that the client sent. */
const sentCommands = new WeakMap<readonly ByteString[], readonly ByteString[]>();

function runRead(context: CommandContext, argv: readonly ByteString[]): Reply {
  // Only the changes to the groups are replicated, not the command.
  context.preventPropagation();
  const options = parseReadArguments(context, argv);
  if (options instanceof ErrorReply) return options;
  const reads = parseReads(context, argv, options);
  if (reads instanceof ErrorReply) return reads;
  const isServed = servedCommands.has(argv);
  const replies: Reply[] = [];
  let { minIdleMs } = options;
  const streamIds = context.node.interceptor?.streamIds;
  for (const [index, read] of reads.entries()) {
    streamIds?.onRead(read.key, context.session);
    // Reading pending entries (an ID other than `>`) turns CLAIM off, for the later streams too.
    if (read.after !== null) minIdleMs = null;
    const consumers = read.group?.consumers.size;
    const entries = readOne(context, read, { ...options, minIdleMs }, isServed);
    if (read.group?.consumers.size !== consumers)
      propagateConsumer(context, read, options, entries?.length ?? 0);
    if (streamIds !== undefined && read.group === null && options.blockUntilMs !== null) {
      const sentId = (sentCommands.get(argv) ?? argv)[options.firstKey + options.keyCount + index]!;
      streamIds.onBlockingRead(read.key, context.session, positionAfter(sentId, entries), context.nowMs);
    }
    if (entries === null) continue;
    if (context.session.protocol === 2) replies.push([read.key, entries]);
    else replies.push(read.key, entries);
  }
  if (replies.length > 0) return context.session.protocol === 2 ? replies : new MapReply(replies);
  if (options.blockUntilMs === null || !context.mayBlock) return NULL_ARRAY;
  return wait(context, argv, options, options.blockUntilMs, reads);
}

/** The last ID that an XREAD returned, or else the ID that it was given. `$` and `+` count as 0-0. */
function positionAfter(sentId: ByteString, entries: readonly Reply[] | null): StreamId {
  const last = entries?.at(-1) as [id: ByteString, fields: Reply] | undefined;
  return parseStreamId(last?.[0] ?? sentId) ?? MIN_STREAM_ID;
}

/** Before Redis 8.8, a new consumer that got no entry was replicated only with NOACK. */
const replicatesEveryConsumer = since({ redis: '8.8.0' });

/** Since Redis 8.8, replicates the creation of a consumer, unless the XCLAIMs replicated for its entries create it anyway. */
function propagateConsumer(
  context: CommandContext,
  { key }: StreamRead,
  { group, noAck }: ReadArguments,
  delivered: number,
): void {
  if (group !== null && replicatesEveryConsumer(context.node.version) && (noAck || delivered === 0))
    context.alsoPropagate(['XGROUP', 'CREATECONSUMER', key, group.name, group.consumer]);
}

function parseReads(
  context: CommandContext,
  argv: readonly ByteString[],
  { firstKey, keyCount, group: names }: ReadArguments,
): StreamRead[] | ErrorReply {
  const reads: StreamRead[] = [];
  for (let position = firstKey; position < firstKey + keyCount; position++) {
    const key = argv[position]!;
    const stream = streamForRead(context, key);
    if (stream instanceof ErrorReply) return stream;
    const group = names === null ? undefined : stream?.groups.get(names.name);
    if (names !== null && group === undefined) {
      return servedCommands.has(argv) ? BLOCKED_GROUP_GONE : noSuchGroupToRead(key, names.name);
    }
    const after = parseAfter(argv[position + keyCount]!, stream, names !== null, context.node.version);
    if (after instanceof ErrorReply) return after;
    reads.push({ key, after, group: group ?? null });
  }
  return reads;
}

/** Since Redis 7.4 and Valkey 8, XREAD accepts the ID `+` to read the last entry. */
const hasLastEntry = since({ redis: '7.4.0', valkey: '8.0.0' });

function parseAfter(
  text: ByteString,
  stream: StreamValue | null,
  isGroupRead: boolean,
  version: RedisVersion,
): StreamId | null | ErrorReply {
  const id = asCString(text);
  if (id === '$') return isGroupRead ? DOLLAR_IN_XREADGROUP : (stream?.lastId ?? MIN_STREAM_ID);
  if (id === '>') return isGroupRead ? null : GREATER_IN_XREAD;
  if (id === '+' && hasLastEntry(version)) {
    if (isGroupRead) return PLUS_IN_XREADGROUP;
    if (stream?.lastId === MIN_STREAM_ID && refusesUnusedStream(version)) return LAST_ID_IS_ZERO;
    // Unless the stream is empty, Valkey starts just before the last generated ID, even if that entry was deleted.
    const lastId = inValkey(version) && stream !== null && stream.length > 0 ? stream.lastId : stream?.topId;
    return lastId === undefined || lastId === MIN_STREAM_ID ? MIN_STREAM_ID : lastId - 1n;
  }
  const after = parseStreamId(text);
  if (after === null) return INVALID_STREAM_ID;
  // Redis represents `>` as the maximum ID, so that ID means the same.
  return isGroupRead && after === MAX_STREAM_ID ? null : after;
}

/** Reads one stream; null if there is nothing to read. */
function readOne(
  context: CommandContext,
  { key, after, group }: StreamRead,
  options: ReadArguments,
  isServed: boolean,
): Reply[] | null {
  const stream = streamForRead(context, key);
  if (stream === null || stream instanceof ErrorReply) return null;
  const { count, noAck, minIdleMs } = options;
  const topId = isServed ? stream.lastId : stream.topId;
  const hasNew = (isServed || stream.length > 0) && topId > (after ?? group?.lastId ?? MIN_STREAM_ID);
  if (group === null || options.group === null) {
    if (after === null || !hasNew) return null;
    return entriesReply(stream.range(after + 1n, MAX_STREAM_ID), count);
  }
  const isPendingRead = after !== null;
  const claimable = minIdleMs === null ? [] : claimableEntries(context, stream, group, minIdleMs, count);
  if (!isPendingRead && !hasNew && createsConsumersLate(context.node.version)) return null;
  const place = { key, stream, group };
  const consumer = consumerOf(
    context,
    place,
    options.group.consumer,
    noAck && !replicatesEveryConsumer(context.node.version),
  );
  if (!isPendingRead && !hasNew && claimable.length === 0) return null;
  // Count a change, even if the delivery below replicates nothing.
  countChange(context);
  if (isPendingRead) return deliverPending(context, place, consumer, after + 1n, count);
  if (minIdleMs === null) return deliverNew(context, place, consumer, group.lastId, count, noAck);
  const claimed = deliverClaimed(context, place, consumer, claimable);
  if (!hasNew || (count !== 0 && claimed.length === count)) return claimed;
  const left = count === 0 ? 0 : Number(count) - claimed.length;
  const fresh = deliverNew(context, place, consumer, group.lastId, left, noAck);
  return [...claimed, ...fresh.map((entry) => [...(entry as Reply[]), 0, 0])];
}

function wait(
  context: CommandContext,
  argv: readonly ByteString[],
  { firstKey, keyCount, count, group, minIdleMs }: ReadArguments,
  timeoutAtMs: number,
  reads: readonly StreamRead[],
): Reply {
  const keys = reads.map((read) => read.key);
  // Replace `$` by the stream's current last ID, so that the retry sees new entries.
  const waiting = [...argv];
  for (const [index, { after }] of reads.entries()) {
    const position = firstKey + keyCount + index;
    if (after !== null && asCString(argv[position]!) === '$') waiting[position] = formatStreamId(after);
  }
  const hasPosition = reads.some(
    ({ after }, index) => after !== MIN_STREAM_ID && asCString(argv[firstKey + keyCount + index]!) === '$',
  );
  const sentArgv = hasPosition ? argv : sentCommands.get(argv);
  if (sentArgv !== undefined) sentCommands.set(waiting, sentArgv);
  return context.blockOnKeys({
    type: 'stream',
    keys,
    timeoutAtMs,
    argv: waiting,
    sentArgv,
    narrowedTo(key: ByteString): readonly ByteString[] {
      const id = waiting[firstKey + keyCount + keys.lastIndexOf(key)]!;
      const narrowed = [...waiting.slice(0, firstKey - 1), 'STREAMS', key, id];
      if (count === 0) narrowed.splice(1, 0, 'COUNT', String(COUNT_AFTER_WAIT));
      servedCommands.add(narrowed);
      return narrowed;
    },
    hasNews: (key: ByteString) => hasNews(context, reads, key, group?.name),
    withoutKey: group === null ? undefined : BLOCKED_STREAM_GONE,
    retryAtMs: minIdleMs === null ? null : nextClaimAtMs(context, reads, minIdleMs),
  });
}

/** When the first pending entry will have been idle for `minIdleMs`; null if there is none. */
function nextClaimAtMs(
  context: CommandContext,
  reads: readonly StreamRead[],
  minIdleMs: bigint | number,
): number | null {
  let earliest = Number.POSITIVE_INFINITY;
  for (const { key, after, group } of reads) {
    const stream = streamForRead(context, key);
    if (after !== null || group === null || stream === null || stream instanceof ErrorReply) continue;
    for (const { id, entry } of group.byIdleTime()) {
      if (stream.entries.get(id) === undefined) continue;
      earliest = Math.min(earliest, entry.deliveredAtMs + Number(minIdleMs));
      break;
    }
  }
  return earliest === Number.POSITIVE_INFINITY ? null : earliest;
}

/**
 * Whether a blocked read can be served: the stream has new entries, or its group is gone. Consumers do not matter
 * (serveClientsBlockedOnStreamKey in blocked.c, 7.0).
 */
function hasNews(
  context: CommandContext,
  reads: readonly StreamRead[],
  key: ByteString,
  groupName: ByteString | undefined,
): boolean {
  const stream = streamForRead(context, key);
  const read = reads.findLast((each) => each.key === key);
  if (stream === null || stream instanceof ErrorReply || read === undefined) return true;
  const group = groupName === undefined ? null : stream.groups.get(groupName);
  return group === undefined || stream.lastId > (read.after ?? group?.lastId ?? MIN_STREAM_ID);
}

const READ_KEYS = streamKeys(1, 'RO', 'access');
const GROUP_READ_KEYS = streamKeys(4, 'RO', 'access');

export const xread = {
  name: 'xread',
  summary: 'Reads stream entries after the given IDs, optionally blocking until there are some.',
  since: '5.0.0',
  group: 'stream',
  variants: [
    [since({ redis: '8.6.0' }), { keyPositions: positionsOfSpecs([READ_KEYS]) }],
    [
      until('7.2'),
      {
        complexity:
          'O(N) for each stream, N being the number of entries read. Where clients wait, adding an entry is O(M), M being their number.',
      },
    ],
  ],
  arity: -4,
  flags: ['readonly', 'blocking'],
  aclCategories: ['stream'],
  keySpecs: [READ_KEYS],
  keyPositions: keyPositionsOfRead,
  run: runRead,
} as const satisfies Command;

export const xreadgroup = {
  name: 'xreadgroup',
  summary: 'Reads entries of streams as a consumer of a group: new ones, or those that are pending for it.',
  since: '5.0.0',
  group: 'stream',
  complexity:
    'O(M) for each stream, M being the number of entries read. Where clients wait, adding an entry is O(N), N being their number.',
  arity: -7,
  flags: ['write', 'blocking'],
  aclCategories: ['stream'],
  keySpecs: [GROUP_READ_KEYS],
  keyPositions: keyPositionsOfRead,
  variants: [[since({ redis: '8.6.0' }), { keyPositions: positionsOfSpecs([GROUP_READ_KEYS]) }]],
  run: runRead,
} as const satisfies Command;
