/**
 * Generates the commands that recreate a dataset, for slot migrations and for the base of an AOF with `aof-use-rdb-preamble
 * no` (rewriteAppendOnlyFileRio of aof.c).
 */

import { storedBytes } from '../keyspace/memory-size.js';
import type { ArrayValue } from '../keyspace/values/array-value.js';
import { HashValue } from '../keyspace/values/hash-value.js';
import { ListValue } from '../keyspace/values/list-value.js';
import { SetValue } from '../keyspace/values/set-value.js';
import { SortedSetValue } from '../keyspace/values/sorted-set-value.js';
import { isStringValue, type StoredValue } from '../keyspace/values/stored-value.js';
import { StreamProducers } from '../keyspace/values/stream-producers.js';
import { StreamValue } from '../keyspace/values/stream-value.js';
import { bulkOfValue } from '../keyspace/values/string-value.js';
import { createDumpPayload } from '../rdb/dump-payload.js';
import type { WritableDatabase } from '../rdb/write-rdb.js';
import { type RedisVersion, releaseOf } from '../releases/releases.js';
import { inValkey } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { argvOf, type Bulk, bytesToBulk } from '../resp/long-bytes.js';
import { LONGEST_STRING } from '../resp/longest-string.js';
import { formatDouble } from '../resp/number-format.js';
import { formatStreamId, MAX_STREAM_ID, MIN_STREAM_ID } from '../structures/stream-id.js';

/** The most elements that one command adds. */
const ELEMENTS_PER_COMMAND = 64;
const MAX_RESTORED_ELEMENTS = 512;

export function* rewriteCommands(
  databases: Iterable<WritableDatabase>,
  doubles: RedisVersion,
  functions: Iterable<ByteString> = [],
): Generator<readonly ByteString[]> {
  for (const code of functions) yield ['FUNCTION', 'LOAD', code];
  yield* keyCommands(databases, doubles, () => false);
}

/**
 * What an atomic slot migration of Redis sends: one RESTORE for a small collection or a module's value, commands for the
 * rest.
 */
export function migrationCommands(
  databases: Iterable<WritableDatabase>,
  version: RedisVersion,
): Generator<readonly ByteString[]> {
  return keyCommands(databases, version, (value) => {
    if (isStringValue(value)) return false;
    if (value.type === 'module') return true;
    const size = value.type === 'stream' ? value.length : value.size;
    return size <= MAX_RESTORED_ELEMENTS && storedBytes('', value) < LONGEST_STRING / 2;
  });
}

function* keyCommands(
  databases: Iterable<WritableDatabase>,
  doubles: RedisVersion,
  isRestored: (value: StoredValue) => boolean,
): Generator<readonly ByteString[]> {
  for (const database of databases) {
    if (database.size === 0) continue;
    yield ['SELECT', String(database.index)];
    for (const [key, value] of database.entries()) {
      const expiresAtMs = database.exactExpiry(key);
      if (isRestored(value)) {
        yield argvOf(['RESTORE', key, String(expiresAtMs ?? 0), payloadOf(value, doubles), 'ABSTTL']);
        continue;
      }
      yield* commandsOf(key, value, doubles);
      if (expiresAtMs !== null) yield ['PEXPIREAT', key, String(expiresAtMs)];
    }
  }
}

function commandsOf(
  key: ByteString,
  value: StoredValue,
  doubles: RedisVersion,
): Iterable<readonly ByteString[]> {
  if (value instanceof ListValue) return inBatches(['RPUSH', key], elementsOf(value));
  if (value instanceof SetValue) return inBatches(['SADD', key], value.members());
  if (value instanceof SortedSetValue) return inBatches(['ZADD', key], scoresOf(value, doubles), 2);
  if (value instanceof HashValue)
    return (inValkey(doubles) ? hashCommandsOfValkey : hashCommands)(key, value);
  if (value instanceof StreamValue) return streamCommands(key, value);
  if (isStringValue(value)) return [argvOf(['SET', key, bulkOfValue(value)])];
  if (value.type === 'array') return arrayCommands(key, value);
  // The commands of a module cannot express every state of its values.
  return [argvOf(['RESTORE', key, '0', payloadOf(value, doubles)])];
}

function* arrayCommands(key: ByteString, array: ArrayValue): Generator<readonly ByteString[]> {
  yield* inBatches(['ARMSET', key], flattened(array.entries()), 2);
  if (array.cursor !== 0n) yield ['ARSEEK', key, String(array.cursor)];
}

function payloadOf(value: StoredValue, version: RedisVersion): Bulk {
  return bytesToBulk(createDumpPayload(value, releaseOf(version).rdbVersion));
}

/** Splits `parts` over several commands that begin with `head`. `width` is the number of arguments per element. */
function* inBatches(
  head: readonly ByteString[],
  parts: Iterable<ByteString>,
  width = 1,
): Generator<readonly ByteString[]> {
  let argv = [...head];
  for (const part of parts) {
    argv.push(part);
    if (argv.length < head.length + ELEMENTS_PER_COMMAND * width) continue;
    yield argv;
    argv = [...head];
  }
  if (argv.length > head.length) yield argv;
}

function elementsOf(list: ListValue): readonly ByteString[] {
  return list.slice(0, list.size);
}

function* scoresOf(set: SortedSetValue, doubles: RedisVersion): Generator<ByteString> {
  for (const { score, member } of set.entries()) {
    yield formatDouble(score, doubles);
    yield member;
  }
}

function* flattened(pairs: Iterable<readonly [ByteString | bigint, ByteString]>): Generator<ByteString> {
  for (const [field, value] of pairs) {
    yield String(field);
    yield value;
  }
}

/** Recreates a hash with HMSET, and one HPEXPIREAT for each field that has a TTL. */
function* hashCommands(key: ByteString, hash: HashValue): Generator<readonly ByteString[]> {
  yield* inBatches(['HMSET', key], flattened(hash.entries()), 2);
  if (hash.expiringCount === 0) return;
  for (const field of hash.fields()) {
    const atMs = hash.expiryOf(field);
    if (atMs !== null) yield ['HPEXPIREAT', key, String(atMs), 'FIELDS', '1', field];
  }
}

function* hashCommandsOfValkey(key: ByteString, hash: HashValue): Generator<readonly ByteString[]> {
  const persistent: ByteString[] = [];
  for (const [field, value] of hash.entries()) {
    const atMs = hash.expiryOf(field);
    if (atMs === null) persistent.push(field, value);
    else yield ['HSETEX', key, 'PXAT', String(atMs), 'FIELDS', '1', field, value];
  }
  yield* inBatches(['HMSET', key], persistent, 2);
}

function* streamCommands(key: ByteString, stream: StreamValue): Generator<readonly ByteString[]> {
  // An empty stream is created by adding an entry with MAXLEN 0.
  if (stream.length === 0) yield ['XADD', key, 'MAXLEN', '0', '0-1', 'x', 'y'];
  for (const { id, fields, values } of stream.range(MIN_STREAM_ID, MAX_STREAM_ID)) {
    yield ['XADD', key, formatStreamId(id), ...fields.flatMap((field, index) => [field, values[index]!])];
  }
  const counters = ['ENTRIESADDED', String(stream.entriesAdded)];
  yield [
    ...['XSETID', key, formatStreamId(stream.lastId), ...counters],
    ...['MAXDELETEDID', formatStreamId(stream.maxDeletedId)],
  ];
  yield* producerCommands(key, stream);
  for (const group of stream.sortedGroups()) {
    const lastId = formatStreamId(group.lastId);
    yield ['XGROUP', 'CREATE', key, group.name, lastId, 'ENTRIESREAD', String(group.entriesRead)];
    for (const consumer of group.sortedConsumers()) {
      let hasPending = false;
      for (const [id, entry] of consumer.pending.from(MIN_STREAM_ID)) {
        hasPending = true;
        yield [
          ...['XCLAIM', key, group.name, consumer.name, '0', formatStreamId(id)],
          ...['TIME', String(entry.deliveredAtMs), 'RETRYCOUNT', String(entry.deliveries)],
          ...['JUSTID', 'FORCE'],
        ];
      }
      if (!hasPending) yield ['XGROUP', 'CREATECONSUMER', key, group.name, consumer.name];
    }
    for (const [{ deliveries }, id] of group.released)
      yield [
        ...['XNACK', key, group.name, 'FAIL', 'IDS', '1', formatStreamId(id)],
        ...['RETRYCOUNT', String(deliveries), 'FORCE'],
      ];
  }
}

/**
 * Recreates a stream's idempotent producers. The idempotent id of a deleted entry cannot be restored, and is omitted.
 */
function* producerCommands(
  key: ByteString,
  { producers, entries }: StreamValue,
): Generator<readonly ByteString[]> {
  const { durationS, maxSize } = producers;
  const usual = new StreamProducers();
  if (durationS !== usual.durationS || maxSize !== usual.maxSize)
    yield ['XCFGSET', key, 'IDMP-DURATION', String(durationS), 'IDMP-MAXSIZE', String(maxSize)];
  for (const [producer, names] of producers.entries()) {
    for (const [name, id] of names) {
      if (entries.get(id) !== undefined) yield ['XIDMPRECORD', key, producer, name, formatStreamId(id)];
    }
  }
}
