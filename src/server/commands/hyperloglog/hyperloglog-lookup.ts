/** Finds the HyperLogLog that a command works on: a string value with a certain header. */
import { RawString } from '../../keyspace/values/raw-string.js';
import { isStringValue, type StoredValue } from '../../keyspace/values/stored-value.js';
import { allOf, since, until } from '../../releases/since.js';
import { type ByteString, byteStringToBytes } from '../../resp/byte-string.js';
import { CORRUPTED_HYPERLOGLOG, NOT_A_HYPERLOGLOG, WRONG_TYPE } from '../../resp/errors/index.js';
import { ErrorReply } from '../../resp/reply.js';
import { CorruptedHyperLogLog, HyperLogLog, isHyperLogLog } from '../../structures/hyperloglog.js';
import type { CommandContext } from '../context.js';
import { rawStringAt } from '../string/change-in-place.js';

/**
 * Redis 7.2 and Valkey before 8.0.4 accept sparse data that runs past the last register. Debian's 7.0.15 has
 * the later fix.
 */
const takesTooMuch = allOf(since('7.2'), until({ redis: '7.4.0', valkey: '8.0.4' }));

/** The HyperLogLog, for reading only; null if the key is missing. */
export function hyperLogLogForRead(
  context: CommandContext,
  key: ByteString,
): HyperLogLog | null | ErrorReply {
  return asHyperLogLog(context, context.db.lookupRead(key));
}

export interface StoredHyperLogLog {
  readonly log: HyperLogLog;
  readonly isNew: boolean;
  /** Writes `log` back to the key. Call it after each change. */
  store(): void;
}

/** The value as a HyperLogLog that can be changed; null where there is none. */
export function asWritableHyperLogLog(
  context: CommandContext,
  key: ByteString,
  value: StoredValue | undefined,
): StoredHyperLogLog | null | ErrorReply {
  const found = asHyperLogLog(context, value);
  if (found === null || found instanceof ErrorReply) return found;
  if (value === undefined || !isStringValue(value)) return WRONG_TYPE;
  const string = rawStringAt(context, key, value);
  const log = hyperLogLogOf(context, string.bytes(), string.byteBehind);
  return { log, isNew: false, store: () => string.setBytes(log.bytes, log.behind) };
}

/** Returns the key's HyperLogLog, creating it if needed. */
export function hyperLogLogForInsert(
  context: CommandContext,
  key: ByteString,
): StoredHyperLogLog | ErrorReply {
  const found = asWritableHyperLogLog(context, key, context.db.lookupWrite(key));
  if (found !== null) return found;
  const log = HyperLogLog.empty(sparseMaxBytes(context));
  const string = new RawString('');
  string.setBytes(log.bytes);
  context.db.set(key, string);
  return { log, isNew: true, store: () => string.setBytes(log.bytes, log.behind) };
}

/** Runs `work`, and turns a corrupt HyperLogLog into its error reply. */
export function unlessCorrupted<T>(work: () => T): T | ErrorReply {
  try {
    return work();
  } catch (error) {
    if (error instanceof CorruptedHyperLogLog) return CORRUPTED_HYPERLOGLOG;
    throw error;
  }
}

export function sparseMaxBytes({ node }: CommandContext): number {
  return node.config.values['hll-sparse-max-bytes'];
}

function asHyperLogLog(
  context: CommandContext,
  value: StoredValue | undefined,
): HyperLogLog | null | ErrorReply {
  if (value === undefined) return null;
  if (!isStringValue(value)) return WRONG_TYPE;
  const isRaw = value instanceof RawString;
  const bytes = isRaw ? value.bytes() : byteStringToBytes(value.toString());
  if (!isHyperLogLog(bytes)) return NOT_A_HYPERLOGLOG;
  return hyperLogLogOf(context, bytes, isRaw ? value.byteBehind : 0);
}

function hyperLogLogOf(context: CommandContext, bytes: Uint8Array, behind: number): HyperLogLog {
  return new HyperLogLog(bytes, sparseMaxBytes(context), behind, !takesTooMuch(context.node.version));
}
