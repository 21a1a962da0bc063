/**
 * XCLAIM and XAUTOCLAIM: transfer pending entries to another consumer.
 * https://redis.io/docs/latest/commands/xclaim/
 */
import type { Consumer, PendingEntry } from '../../keyspace/values/consumer-group.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { addInt64, type Int64 } from '../../structures/int64.js';
import { formatStreamId, MIN_STREAM_ID, type StreamId } from '../../structures/stream-id.js';
import type { StreamEntry } from '../../structures/stream-node.js';
import type { CommandContext } from '../context.js';
import { parseAutoclaimArguments, parseClaimArguments } from './claim-arguments.js';
import { consumerOf, type KeyAndGroup, propagateClaim, propagateLastId } from './deliver.js';
import { countChange, entryReply, groupForRead } from './stream-lookup.js';

/** Before 7.0, a deleted entry stays pending, and is claimed as nil. */
const dropsDeleted = since('7.0');
const createsConsumerAhead = since('7.2');

/** The number of pending entries that XAUTOCLAIM scans per entry of COUNT. */
const ATTEMPTS_PER_ENTRY = 10;

interface Claim {
  readonly deliveredAtMs: number;
  /** The new delivery count; null to increment it, except with JUSTID. */
  readonly deliveries: Int64 | null;
  readonly justId: boolean;
}

export function runXclaim(context: CommandContext, argv: readonly ByteString[]): Reply {
  const found = groupForRead(context, argv[1]!, argv[2]!);
  if (found instanceof ErrorReply) return found;
  const options = parseClaimArguments(context, argv);
  if (options instanceof ErrorReply) return options;
  const place: KeyAndGroup = { key: argv[1]!, ...found };
  const { stream, group } = found;
  const { minIdleMs } = options;
  const claimant = new Claimant(context, place, argv[3]!);
  let lastIdIsNew = false;
  if (options.lastId > group.lastId) {
    group.lastId = options.lastId;
    lastIdIsNew = true;
  }
  const replies: Reply[] = [];
  for (const { id, text } of options.ids) {
    let pending = group.pending.get(id);
    const entry = stream.entries.get(id);
    if (entry === undefined && dropsDeleted(context.node.version)) {
      if (pending === undefined) continue;
      dropDeleted(context, place, id, text, pending);
    } else {
      if (pending === undefined && options.force && entry !== undefined) pending = newPending(context);
      if (pending === undefined || isTooFresh(context, pending, minIdleMs)) continue;
      replies.push(claimant.claim(id, entry, text, pending, options));
    }
    // The replicated XCLAIM already carries the new last ID.
    lastIdIsNew = false;
  }
  if (lastIdIsNew) {
    propagateLastId(context, place);
    countChange(context);
  }
  context.preventPropagation();
  return replies;
}

export function runXautoclaim(context: CommandContext, argv: readonly ByteString[]): Reply {
  // The key is looked up first, so a missing key sends its keymiss event even if an error in the options is the reply.
  const found = groupForRead(context, argv[1]!, argv[2]!);
  const options = parseAutoclaimArguments(argv);
  if (options instanceof ErrorReply) return options;
  if (found instanceof ErrorReply) return found;
  const place: KeyAndGroup = { key: argv[1]!, ...found };
  const { stream, group } = found;
  const claimant = new Claimant(context, place, argv[3]!);
  const claim: Claim = { deliveredAtMs: context.nowMs, deliveries: null, justId: options.justId };
  const replies: Reply[] = [];
  const deletedIds: Reply[] = [];
  let attempts = options.count * ATTEMPTS_PER_ENTRY;
  let left = options.count;
  let next = MIN_STREAM_ID;
  for (const [id, pending] of group.pending.from(options.start)) {
    if (attempts-- === 0 || left === 0) {
      next = id;
      break;
    }
    const entry = stream.entries.get(id);
    const text = formatStreamId(id);
    if (entry === undefined && dropsDeleted(context.node.version)) {
      dropDeleted(context, place, id, text, pending);
      deletedIds.push(text);
      left--;
    } else if (!isTooFresh(context, pending, options.minIdleMs)) {
      replies.push(claimant.claim(id, entry, text, pending, claim));
      left--;
    }
  }
  context.preventPropagation();
  return [formatStreamId(next), replies, ...(dropsDeleted(context.node.version) ? [deletedIds] : [])];
}

/** The claiming consumer. It is created immediately or, before 7.2, with its first claimed entry. */
class Claimant {
  readonly #context: CommandContext;
  readonly #place: KeyAndGroup;
  readonly #name: ByteString;
  #consumer: Consumer | null = null;

  constructor(context: CommandContext, place: KeyAndGroup, name: ByteString) {
    this.#context = context;
    this.#place = place;
    this.#name = name;
    if (createsConsumerAhead(context.node.version)) this.#consumer = consumerOf(context, place, name);
  }

  /** Assigns the entry to this consumer. @returns its item of the reply. */
  claim(
    id: StreamId,
    entry: StreamEntry | undefined,
    text: ByteString,
    pending: PendingEntry,
    claim: Claim,
  ): Reply {
    const context = this.#context;
    this.#consumer ??= consumerOf(context, this.#place, this.#name);
    this.#place.group.assign(id, pending, this.#consumer, claim.deliveredAtMs);
    if (claim.deliveries !== null) pending.deliveries = claim.deliveries;
    else if (!claim.justId) pending.deliveries = addInt64(pending.deliveries, 1) ?? pending.deliveries;
    this.#consumer.activeAtMs = context.nowMs;
    propagateClaim(context, this.#place, text, pending);
    countChange(context);
    if (claim.justId) return formatStreamId(id);
    return entry === undefined ? null : entryReply(entry);
  }
}

/** Removes a deleted entry from the pending list. */
function dropDeleted(
  context: CommandContext,
  place: KeyAndGroup,
  id: StreamId,
  text: ByteString,
  pending: PendingEntry,
): void {
  if (pending.consumer === null) context.alsoPropagate(['XACK', place.key, place.group.name, text]);
  else propagateClaim(context, place, text, pending);
  countChange(context);
  place.group.acknowledge(id);
}

function newPending({ nowMs }: CommandContext): PendingEntry {
  return { consumer: null, deliveredAtMs: nowMs, deliveries: 1 };
}

function isTooFresh({ nowMs }: CommandContext, pending: PendingEntry, minIdleMs: bigint | number): boolean {
  return pending.consumer !== null && minIdleMs !== 0 && nowMs - pending.deliveredAtMs < minIdleMs;
}
