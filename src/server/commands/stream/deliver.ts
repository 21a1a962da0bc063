/**
 * Delivers entries for XREADGROUP: new ones, which become pending, or the consumer's pending ones (streamReplyWithRange in
 * t_stream.c).
 */
import type { Consumer, ConsumerGroup, PendingEntry } from '../../keyspace/values/consumer-group.js';
import type { LagRules, StreamValue } from '../../keyspace/values/stream-value.js';
import { DEFAULT_LAG_RULES } from '../../keyspace/values/stream-value.js';
import { perRelease, since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { NULL_ARRAY, type Reply } from '../../resp/reply.js';
import { addInt64 } from '../../structures/int64.js';
import { formatStreamId, MAX_STREAM_ID, type StreamId } from '../../structures/stream-id.js';
import type { CommandContext } from '../context.js';
import { countChange, entryReply } from './stream-lookup.js';

const ahead = { ...DEFAULT_LAG_RULES, looksBack: true };
export const lagRulesOf = perRelease<LagRules>(
  DEFAULT_LAG_RULES,
  [since({ valkey: '8.1.0' }), { ...ahead, remembersDeleted: true, startsAtFirst: true }],
  [since({ redis: '7.4.0' }), { ...ahead, startsAtFirst: true, goesByLength: true }],
);

/** The key, stream and group, for the commands that are replicated. */
export interface KeyAndGroup {
  readonly key: ByteString;
  readonly stream: StreamValue;
  readonly group: ConsumerGroup;
}

/** Returns the consumer, creating it if needed. @param isReplicated whether to replicate XGROUP CREATECONSUMER. */
export function consumerOf(
  context: CommandContext,
  { key, group }: KeyAndGroup,
  name: ByteString,
  isReplicated = false,
): Consumer {
  let consumer = group.consumers.get(name);
  if (consumer === undefined) {
    consumer = group.addConsumer(name, context.nowMs);
    countChange(context);
    context.notify('t', 'xgroup-createconsumer', key);
    if (isReplicated) context.alsoPropagate(['XGROUP', 'CREATECONSUMER', key, group.name, name]);
  }
  consumer.seenAtMs = context.nowMs;
  return consumer;
}

/** Since Redis 7.4 and Valkey 8, the group's new last ID is replicated as XGROUP SETID after the entries, even without NOACK. */
const reportsLastIdAtEnd = since({ redis: '7.4.0', valkey: '8.0.0' });
/** Since Redis 8.4, the XCLAIM replicated for each entry no longer advances the group's last ID. */
const reportsLastIdOnce = since({ redis: '8.4.0' });

/** Delivers the entries after `after`. @param count 0 for all. @param noAck they do not become pending. */
export function deliverNew(
  context: CommandContext,
  place: KeyAndGroup,
  consumer: Consumer,
  after: StreamId,
  count: bigint | number,
  noAck: boolean,
): Reply[] {
  const { stream, group } = place;
  const replies: Reply[] = [];
  const { version } = context.node;
  const lastIdBefore = group.lastId;
  let lastIdChanged = false;
  for (const entry of stream.range(after + 1n, MAX_STREAM_ID)) {
    const { id } = entry;
    if (id > group.lastId) {
      stream.advance(group, id, lagRulesOf(version));
      lastIdChanged = true;
    }
    replies.push(entryReply(entry));
    if (!noAck) {
      // After XGROUP SETID the entry may already be pending.
      const pending = group.pending.get(id) ?? { consumer: null, deliveredAtMs: 0, deliveries: 1 };
      pending.deliveries = 1;
      group.assign(id, pending, consumer, context.nowMs);
      consumer.activeAtMs = context.nowMs;
      const told = reportsLastIdOnce(version) ? lastIdBefore : group.lastId;
      propagateClaim(context, place, formatStreamId(id), pending, told);
    }
    if (replies.length === count) break;
  }
  if (lastIdChanged && (noAck || reportsLastIdAtEnd(version))) propagateLastId(context, place);
  return replies;
}

/** The consumer's pending entries from `start` on. A deleted entry has only its ID. */
export function deliverPending(
  { nowMs }: CommandContext,
  { stream, group }: KeyAndGroup,
  consumer: Consumer,
  start: StreamId,
  count: bigint | number,
): Reply[] {
  const replies: Reply[] = [];
  for (const [id, pending] of consumer.pending.from(start)) {
    const entry = stream.entries.get(id);
    if (entry === undefined) {
      replies.push([formatStreamId(id), NULL_ARRAY]);
    } else {
      replies.push(entryReply(entry));
      group.redeliver(id, pending, nowMs);
      pending.deliveries = addInt64(pending.deliveries, 1) ?? pending.deliveries;
    }
    if (replies.length === count) break;
  }
  return replies;
}

export type ClaimableEntry = readonly [id: StreamId, pending: PendingEntry];

/** Entries of any consumer that have been idle for long enough, longest first. @param count 0 for all. */
export function claimableEntries(
  { nowMs }: CommandContext,
  stream: StreamValue,
  group: ConsumerGroup,
  minIdleMs: bigint | number,
  count: bigint | number,
): readonly ClaimableEntry[] {
  const found: ClaimableEntry[] = [];
  for (const { id, entry } of group.byIdleTime()) {
    if (nowMs - entry.deliveredAtMs < minIdleMs) break;
    if (stream.entries.get(id) !== undefined && found.push([id, entry]) === count) break;
  }
  return found;
}

/** Assigns pending entries to the consumer. Each reply includes the idle time and previous delivery count. */
export function deliverClaimed(
  context: CommandContext,
  place: KeyAndGroup,
  consumer: Consumer,
  entries: readonly ClaimableEntry[],
): Reply[] {
  return entries.flatMap(([id, pending]) => {
    const entry = place.stream.entries.get(id);
    if (entry === undefined) return [];
    const reply = [...entryReply(entry), context.nowMs - pending.deliveredAtMs, pending.deliveries];
    pending.deliveries = addInt64(pending.deliveries, 1) ?? pending.deliveries;
    place.group.assign(id, pending, consumer, context.nowMs);
    consumer.activeAtMs = context.nowMs;
    propagateClaim(context, place, formatStreamId(id), pending);
    return [reply];
  });
}

/** Replicates the entry's owner and delivery metadata as an XCLAIM. */
export function propagateClaim(
  context: CommandContext,
  { key, group }: KeyAndGroup,
  id: ByteString,
  { consumer, deliveredAtMs, deliveries }: PendingEntry,
  lastId: StreamId = group.lastId,
): void {
  // biome-ignore format: the command reads best in groups of words.
  context.alsoPropagate([
    'XCLAIM', key, group.name, consumer?.name ?? '', '0', id,
    'TIME', String(deliveredAtMs), 'RETRYCOUNT', String(deliveries),
    'FORCE', 'JUSTID', 'LASTID', formatStreamId(lastId),
  ]);
}

export function propagateLastId(context: CommandContext, { key, group }: KeyAndGroup): void {
  const { name, lastId, entriesRead } = group;
  context.alsoPropagate([
    ...['XGROUP', 'SETID', key, name, formatStreamId(lastId)],
    ...['ENTRIESREAD', String(entriesRead)],
  ]);
}
