/** DEBUG OBJECT, SDSLEN, POPULATE, DIGEST and DIGEST-VALUE: inspect and generate data. */
import { ListValue } from '../../../keyspace/values/list-value.js';
import { encodingOfValue, isStringValue, type StoredValue } from '../../../keyspace/values/stored-value.js';
import { nonIntStringValue } from '../../../keyspace/values/string-value.js';
import { createDumpPayload } from '../../../rdb/dump-payload.js';
import { asCString, type ByteString } from '../../../resp/byte-string.js';
import { MUST_BE_POSITIVE, NO_SUCH_KEY, NOT_AN_SDS } from '../../../resp/errors/index.js';
import { parseSafeInteger } from '../../../resp/integer.js';
import { formatFixed } from '../../../resp/number-format.js';
import { ErrorReply, OK, type Reply, SimpleString } from '../../../resp/reply.js';
import type { CommandContext } from '../../context.js';
import { rdbVersionOf } from '../../generic/dump.js';
import { digestOfDataset, digestOfValue } from './digest.js';

/** The bytes that a DUMP payload adds to a value: type, RDB version and checksum. */
const PAYLOAD_FRAME_BYTES = 11;
/** A placeholder for the value's memory address. */
const SOME_ADDRESS = '0x7f0000000000';
const LRU_CLOCK_RANGE = 2 ** 24;

export function describeObject({ node, db, nowMs }: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[2]!;
  const value = db.peekStored(key);
  if (value === undefined) return NO_SUCH_KEY;
  const compress = node.config.values.rdbcompression;
  const length = createDumpPayload(value, rdbVersionOf(node.version), compress).length - PAYLOAD_FRAME_BYTES;
  const idleSeconds = db.idleSeconds(key);
  const lru = (Math.floor(nowMs / 1000) - idleSeconds) % LRU_CLOCK_RANGE;
  return new SimpleString(
    `Value at:${SOME_ADDRESS} refcount:1 encoding:${encodingOfValue(value)} serializedlength:${length} lru:${lru} lru_seconds_idle:${idleSeconds}${nodesOf(value)}`,
  );
}

/** The `ql_*` fields of DEBUG OBJECT for a quicklist. */
function nodesOf(value: StoredValue): string {
  if (!(value instanceof ListValue) || value.encoding !== 'quicklist') return '';
  let bytes = 0;
  for (let index = 0; index < value.nodeCount; index++) bytes += value.node(index).bytes;
  const average = formatFixed(value.size / value.nodeCount, 2);
  return ` ql_nodes:${value.nodeCount} ql_avg_node:${average} ql_listpack_max:${value.fill} ql_compressed:${value.compressDepth > 0 ? 1 : 0} ql_uncompressed_size:${bytes}`;
}

/** DEBUG SDSLEN: the sizes of key and value. Spare capacity is always 0 here. */
export function debugSdsLen({ db }: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[2]!;
  const value = db.peekStored(key);
  if (value === undefined) return NO_SUCH_KEY;
  if (!isStringValue(value) || encodingOfValue(value) === 'int') return NOT_AN_SDS;
  const { length } = value;
  return new SimpleString(
    `key_sds_len:${key.length}, key_sds_avail:0, key_zmalloc: ${key.length + 2}, val_sds_len:${length}, val_sds_avail:0, val_zmalloc: ${length + 2}`,
  );
}

export function populate({ db }: CommandContext, argv: readonly ByteString[]): Reply {
  const count = positiveInteger(argv[2]!);
  if (count instanceof ErrorReply) return count;
  const size = argv.length === 5 ? positiveInteger(argv[4]!) : 0;
  if (size instanceof ErrorReply) return size;
  const prefix = argv.length === 3 ? 'key' : asCString(argv[3]!);
  for (let number = 0; number < count; number++) {
    const key = `${prefix}:${number}`;
    if (db.lookupWrite(key) !== undefined) continue;
    const text = `value:${number}`;
    db.set(key, nonIntStringValue(size === 0 ? text : text.slice(0, size).padEnd(size, '\0')));
    // No changes are counted, so the command is not replicated.
    db.signalModified(key, 0);
  }
  return OK;
}

export function debugDigest({ node }: CommandContext): Reply {
  return new SimpleString(digestOfDataset(node.keyspace, node.version).toString());
}

export function debugDigestValue({ db, node }: CommandContext, argv: readonly ByteString[]): Reply {
  return argv.slice(2).map((key) => new SimpleString(digestOfValue(db, key, node.version).toString()));
}

function positiveInteger(argument: ByteString): number | ErrorReply {
  const value = parseSafeInteger(argument);
  return value === null || value < 0 ? MUST_BE_POSITIVE : value;
}
