/**
 * Replies as bytes of RESP2 or RESP3, as the addReply functions of networking.c write them.
 * https://redis.io/docs/latest/develop/reference/protocol-spec/
 */
import { DEFAULT_VERSION, type RedisVersion } from '../releases/releases.js';
import type { ByteString } from './byte-string.js';
import { LongBytes } from './long-bytes.js';
import { formatDouble } from './number-format.js';
import { MapReply, OK, PushReply, type Reply, SetReply } from './reply.js';

export type RespVersion = 2 | 3;

const OK_BYTES = '+OK\r\n';
const CACHED_LENGTHS = 1024;
/** How many items of a long reply are copied into one string at a time. */
const JOINED_ITEMS = 256;

const bulkHeaders = Array.from({ length: CACHED_LENGTHS }, (_, length) => `$${length}\r\n`);
const arrayHeaders = Array.from({ length: CACHED_LENGTHS }, (_, length) => `*${length}\r\n`);
const integers = Array.from({ length: CACHED_LENGTHS }, (_, value) => `:${value}\r\n`);

/** The encoded length of an empty bulk string. */
export const EMPTY_BULK_LENGTH = 6;

/**
 * Encodes a reply, formatting doubles as `version` does.
 * @throws RangeError if the result is too long for a string: see `replyPieces`.
 */
export function encodeReply(
  reply: Reply,
  protocol: RespVersion,
  version: RedisVersion = DEFAULT_VERSION,
): ByteString {
  if (typeof reply === 'string') return encodeBulk(reply);
  if (typeof reply === 'number') return encodeInteger(reply);
  if (reply === OK) return OK_BYTES;
  if (reply === null) return protocol === 2 ? '$-1\r\n' : '_\r\n';
  if (typeof reply === 'bigint') return `:${reply}\r\n`;
  if (Array.isArray(reply)) {
    return encodeItems(encodeArrayHeader(reply.length), reply, protocol, version);
  }
  return protocol === 2 ? encodeTyped2(reply, version) : encodeTyped3(reply, version);
}

/** Encodes a reply in pieces. Bulk strings stay separate pieces, because joining would copy them. */
export function* replyPieces(
  reply: Reply,
  protocol: RespVersion,
  version: RedisVersion,
): Generator<ByteString | Uint8Array> {
  if (typeof reply === 'string' || reply instanceof LongBytes) {
    yield* [encodeBulkHeader(reply.length), typeof reply === 'string' ? reply : reply.bytes, '\r\n'];
    return;
  }
  const aggregate = aggregateOf(reply);
  if (aggregate === null) {
    yield encodeReply(reply, protocol, version);
    return;
  }
  const [header3, items] = aggregate;
  yield protocol === 2 ? encodeArrayHeader(items.length) : header3;
  for (const item of items) yield* replyPieces(item, protocol, version);
}

/** The RESP3 header and items of an array, map, set or push; otherwise null. */
function aggregateOf(reply: Reply): readonly [ByteString, readonly Reply[]] | null {
  if (Array.isArray(reply)) return [encodeArrayHeader(reply.length), reply];
  if (reply instanceof MapReply) return [`%${reply.flat.length / 2}\r\n`, reply.flat];
  if (reply instanceof SetReply) return [`~${reply.items.length}\r\n`, reply.items];
  return reply instanceof PushReply ? [`>${reply.items.length}\r\n`, reply.items] : null;
}

export function encodeBulk(bytes: ByteString): ByteString {
  return `${encodeBulkHeader(bytes.length)}${bytes}\r\n`;
}

/** The header of a bulk string whose content is written separately. */
export function encodeBulkHeader(length: number): ByteString {
  return length < CACHED_LENGTHS ? bulkHeaders[length]! : `$${length}\r\n`;
}

export function encodeInteger(value: number): ByteString {
  return value >= 0 && value < CACHED_LENGTHS ? integers[value]! : `:${value}\r\n`;
}

/** The header of an array, as for a reply whose items are written one by one. */
export function encodeArrayHeader(length: number): ByteString {
  return length < CACHED_LENGTHS ? arrayHeaders[length]! : `*${length}\r\n`;
}

/** The replies that are neither a string, a number, null nor an array. */
type TypedReply = Exclude<Reply, string | number | bigint | null | Reply[]>;

function encodeTyped2(reply: TypedReply, version: RedisVersion): ByteString {
  switch (reply.kind) {
    case 'simple':
      return `+${reply.text}\r\n`;
    case 'error':
      return `-${reply.text}\r\n`;
    case 'map':
      return encodeItems(encodeArrayHeader(reply.flat.length), reply.flat, 2, version);
    case 'set':
    case 'push':
      return encodeItems(encodeArrayHeader(reply.items.length), reply.items, 2, version);
    case 'push-sequence':
      return encodeItems('', reply.pushes, 2, version);
    case 'double':
      return encodeBulk(reply.text ?? formatDouble(reply.value, version));
    case 'boolean':
      return reply.value ? ':1\r\n' : ':0\r\n';
    case 'big-number':
    case 'verbatim':
      return encodeBulk(reply.text);
    case 'attribute':
      return encodeReply(reply.reply, 2, version);
    case 'null-array':
      return '*-1\r\n';
    case 'long':
      throw new RangeError('Invalid string length');
    case 'raw':
      return reply.bytes;
    case 'none':
      return '';
  }
}

function encodeTyped3(reply: TypedReply, version: RedisVersion): ByteString {
  switch (reply.kind) {
    case 'simple':
      return `+${reply.text}\r\n`;
    case 'error':
      return `-${reply.text}\r\n`;
    case 'map':
      return encodeItems(`%${reply.flat.length / 2}\r\n`, reply.flat, 3, version);
    case 'set':
      return encodeItems(`~${reply.items.length}\r\n`, reply.items, 3, version);
    case 'push':
      return encodeItems(`>${reply.items.length}\r\n`, reply.items, 3, version);
    case 'push-sequence':
      return encodeItems('', reply.pushes, 3, version);
    case 'double':
      return `,${reply.text ?? formatDouble(reply.value, version)}\r\n`;
    case 'boolean':
      return reply.value ? '#t\r\n' : '#f\r\n';
    case 'big-number':
      return `(${reply.text}\r\n`;
    case 'verbatim': // the format is cut or padded to three characters
      return `=${reply.text.length + 4}\r\n${reply.format.slice(0, 3).padEnd(3)}:${reply.text}\r\n`;
    case 'attribute': {
      const attributes = encodeItems(`|${reply.flat.length / 2}\r\n`, reply.flat, 3, version);
      return attributes + encodeReply(reply.reply, 3, version);
    }
    case 'null-array':
      return '_\r\n';
    case 'long':
      throw new RangeError('Invalid string length');
    case 'raw':
      return reply.bytes;
    case 'none':
      return '';
  }
}

function encodeItems(
  header: ByteString,
  items: readonly Reply[],
  protocol: RespVersion,
  version: RedisVersion,
): ByteString {
  let bytes = header;
  if (items.length < JOINED_ITEMS) {
    for (const item of items) bytes += encodeReply(item, protocol, version);
    return bytes;
  }
  // With +=, V8 keeps several objects for each item until the reply is written, and collecting them costs more than encoding.
  for (let start = 0; start < items.length; start += JOINED_ITEMS) {
    bytes += items
      .slice(start, start + JOINED_ITEMS)
      .map((item) => encodeReply(item, protocol, version))
      .join('');
  }
  return bytes;
}
