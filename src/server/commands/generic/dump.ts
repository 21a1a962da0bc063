/** DUMP, RESTORE and RESTORE-ASKING: serialize and deserialize values. https://redis.io/docs/latest/commands/restore/ */

import { type StoredValue, typeOfValue } from '../../keyspace/values/stored-value.js';
import {
  createDumpPayload,
  readDumpPayload,
  verifyDumpPayload,
  versionOfPayload,
} from '../../rdb/dump-payload.js';
import { isUnknownRdbType } from '../../rdb/rdb-file.js';
import { RdbFormatError, UnsupportedValueError } from '../../rdb/rdb-format-error.js';
import { type RedisVersion, releaseOf } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import {
  BAD_DATA_FORMAT,
  BUSY_KEY,
  INVALID_RESTORE_FREQUENCY,
  INVALID_RESTORE_IDLE_TIME,
  INVALID_RESTORE_TTL,
  NOT_AN_INTEGER,
  SYNTAX_ERROR,
  WRONG_PAYLOAD,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { argvOf, type Bulk, bulkAt, bulksOf, bulkToBytes, bytesToBulk } from '../../resp/long-bytes.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { valueLimitsOf } from '../value-limits.js';
import { notifyReplaced } from './replaced-key.js';

const knowsNewStreams = since('7.2');
const deletesLazily = since('7.2');

interface RestoreOptions {
  readonly replaces: boolean;
  /** ABSTTL: the TTL is a Unix time. */
  readonly isAbsolute: boolean;
  readonly use: { readonly idleSeconds?: number; readonly frequency?: number };
}

const MAX_FREQUENCY = 255;
/** The highest RDB value type that Redis 7.0 knows. */
const LAST_TYPE_OF_70 = 19;

function runDump(context: CommandContext, argv: readonly ByteString[]): Reply {
  const value = context.db.lookupRead(argv[1]!);
  if (value === undefined) return null;
  const { rdbcompression } = context.node.config.values;
  return bytesToBulk(createDumpPayload(value, rdbVersionOf(context.node.version), rdbcompression));
}

function runRestore(context: CommandContext, argv: readonly ByteString[]): Reply {
  const options = parseRestoreOptions(argv);
  if (options instanceof ErrorReply) return options;
  const { db, nowMs } = context;
  const key = argv[1]!;
  if (!options.replaces && db.lookupWrite(key) !== undefined) return BUSY_KEY;
  const timeToLive = parseInteger(argv[2]!);
  if (timeToLive === null) return NOT_AN_INTEGER;
  if (timeToLive < 0) return INVALID_RESTORE_TTL;
  const value = valueOfPayload(context, bulkAt(argv, 3));
  if (value instanceof ErrorReply) return value;

  const replaced = options.replaces ? db.peekStored(key) : undefined;
  const isReplacing = options.replaces && db.delete(key);
  const expires = timeToLive !== 0;
  const isRelative = expires && !options.isAbsolute;
  // A sum that overflows 64 bits wraps into the past.
  const atMs = isRelative ? BigInt.asIntN(64, BigInt(timeToLive) + BigInt(nowMs)) : timeToLive;
  if (expires && atMs <= nowMs && !context.node.keyspace.host.isReplica()) {
    if (isReplacing) noteDeletion(context, key);
    return OK;
  }
  db.set(key, value);
  if (expires) db.setExpiry(key, Number.isSafeInteger(Number(atMs)) ? Number(atMs) : atMs);
  if (isRelative) context.propagateAs(argvOf([...bulksOf(argv).with(2, String(atMs)), 'ABSTTL']));
  db.setAccess(key, options.use);
  db.signalModified(key);
  context.notify('g', 'restore', key);
  if (isReplacing && replaced !== undefined)
    notifyReplaced(context, key, db.index, typeOfValue(replaced) !== typeOfValue(value));
  return OK;
}

function parseRestoreOptions(argv: readonly ByteString[]): RestoreOptions | ErrorReply {
  let replaces = false;
  let isAbsolute = false;
  let idleSeconds: bigint | number | null = null;
  let frequency: bigint | number | null = null;
  for (let position = 4; position < argv.length; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    const argument = argv[position + 1];
    if (option === 'replace') {
      replaces = true;
    } else if (option === 'absttl') {
      isAbsolute = true;
    } else if (option === 'idletime' && argument !== undefined && frequency === null) {
      idleSeconds = parseInteger(argument);
      if (idleSeconds === null) return NOT_AN_INTEGER;
      if (idleSeconds < 0) return INVALID_RESTORE_IDLE_TIME;
      position++;
    } else if (option === 'freq' && argument !== undefined && idleSeconds === null) {
      frequency = parseInteger(argument);
      if (frequency === null) return NOT_AN_INTEGER;
      if (frequency < 0 || frequency > MAX_FREQUENCY) return INVALID_RESTORE_FREQUENCY;
      position++;
    } else {
      return SYNTAX_ERROR;
    }
  }
  const use = {
    ...(idleSeconds !== null && { idleSeconds: Number(idleSeconds) }),
    ...(frequency !== null && { frequency: Number(frequency) }),
  };
  return { replaces, isAbsolute, use };
}

function valueOfPayload(context: CommandContext, bulk: Bulk): StoredValue | ErrorReply {
  const payload = bulkToBytes(bulk);
  const { debugSwitches, config, version } = context.node;
  const own = rdbVersionOf(version);
  const isRelaxed = config.values['rdb-version-check'] === 'relaxed';
  if (!verifyDumpPayload(payload, own, debugSwitches?.skipsChecksums, isRelaxed)) return WRONG_PAYLOAD;
  if (isUnknownRdbType(payload[0] as number, versionOfPayload(payload), own)) return BAD_DATA_FORMAT;
  if (context.node.config.values['sanitize-dump-payload'] === 'yes') context.node.stats.sanitizedDumps++;
  if (!knowsNewStreams(context.node.version) && (payload[0] as number) > LAST_TYPE_OF_70)
    return BAD_DATA_FORMAT;
  try {
    return readDumpPayload(payload, valueLimitsOf(context.node));
  } catch (error) {
    if (error instanceof UnsupportedValueError) return new ErrorReply(`ERR ${error.message}`);
    if (error instanceof RdbFormatError) return BAD_DATA_FORMAT;
    throw error;
  }
}

/** The restored key had already expired, so the only effect is the deletion of the old value. */
function noteDeletion(context: CommandContext, key: ByteString): void {
  const { config, version } = context.node;
  const isLazy = config.values['lazyfree-lazy-server-del'] && deletesLazily(version);
  context.propagateAs([isLazy ? 'UNLINK' : 'DEL', key]);
  context.db.signalModified(key);
  context.notify('g', 'del', key);
}

export function rdbVersionOf(version: RedisVersion): number {
  return releaseOf(version).rdbVersion;
}

export const dump = {
  name: 'dump',
  summary: 'Serializes a value for RESTORE.',
  since: '2.6.0',
  group: 'generic',
  complexity:
    'O(1) to find the key and O(N*M) to encode it, N being the number of its elements and M their size.',
  arity: 2,
  flags: ['readonly'],
  aclCategories: ['keyspace'],
  keySpecs: [oneKey(1, 'RO', 'access')],
  tips: ['nondeterministic_output'],
  run: runDump,
} as const satisfies Command;

export const restore = {
  name: 'restore',
  summary: 'Creates a key from a DUMP payload.',
  since: '2.6.0',
  group: 'generic',
  complexity:
    'O(1) to make the key and O(N*M) to decode it, N being the number of its elements and M their size; O(N*M*log(N)) for a sorted set.',
  arity: -4,
  flags: ['write', 'denyoom'],
  aclCategories: ['keyspace', 'dangerous'],
  keySpecs: [oneKey(1, 'OW', 'update')],
  history: [
    ['3.0.0', 'Added `REPLACE`.'],
    ['5.0.0', 'Added `ABSTTL`.'],
    ['5.0.0', 'Added `IDLETIME` and `FREQ`.'],
  ],
  takesLongAt: (position) => position === 3,
  run: runRestore,
} as const satisfies Command;

export const restoreAsking = {
  ...restore,
  name: 'restore-asking',
  summary: 'RESTORE as it is sent to a node that imports the slot of the key.',
  since: '3.0.0',
  group: 'server',
  flags: ['write', 'denyoom', 'asking'],
  isSystemCommand: true,
} as const satisfies Command;
