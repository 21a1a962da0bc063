/** Decodes a dumped value, and converts it for another date and another release. */
import { moduleTypeIn } from '../../../../server/commands/known-module.js';
import { valueLimitsOf } from '../../../../server/commands/value-limits.js';
import { NEVER_ACTIVE } from '../../../../server/keyspace/values/consumer-group.js';
import {
  type StoredValue,
  typeNameOf,
  typeOfValue,
  type ValueType,
} from '../../../../server/keyspace/values/stored-value.js';
import { vectorSetModule } from '../../../../server/modules/vector-set/module.js';
import type { Node } from '../../../../server/node/node.js';
import {
  createDumpPayload,
  FOOTER_LENGTH,
  readDumpPayload,
  verifyDumpPayload,
  versionOfPayload,
} from '../../../../server/rdb/dump-payload.js';
import { RdbFormatError } from '../../../../server/rdb/rdb-format-error.js';
import { RDB_TYPE, type ValueLimits } from '../../../../server/rdb/value-codec.js';
import { REDIS_VERSIONS, type RedisVersion } from '../../../../server/releases/releases.js';
import { type ReleasePredicate, since } from '../../../../server/releases/since.js';

const LATEST_TIME = 2n ** 63n - 1n;
const everywhere: ReleasePredicate = () => true;
const hasFieldTtls = since({ redis: '7.4.0', valkey: '9.0.0' });

const hasXnack = since({ redis: '8.8.0' });
const hasVectorSets = since({ redis: '8.0.0' });
const HAS_TYPE: Readonly<Record<ValueType, ReleasePredicate>> = {
  string: everywhere,
  list: everywhere,
  set: everywhere,
  hash: everywhere,
  zset: everywhere,
  stream: everywhere,
  array: since({ redis: '8.8.0' }),
  // The value's module need not be checked here, because decoding fails if the node lacks an optional one.
  module: since({ redis: '7.2.0' }),
};

/** A text that is equal for nodes that decode every payload to the same value. */
export function decoderIdOf(node: Node): string {
  return JSON.stringify([node.version, valueLimitsOf(node), node.commands.modules.map(({ name }) => name)]);
}

/** Whether a DUMP payload's checksum is right, whichever release wrote it. */
export function hasValidChecksum(payload: Uint8Array): boolean {
  return payload.length >= FOOTER_LENGTH && verifyDumpPayload(payload, versionOfPayload(payload));
}

/**
 * Decodes a DUMP payload.
 * @returns null if it is malformed, or of a type that only real servers have.
 */
export function decodePayload(payload: Uint8Array, limits: ValueLimits): StoredValue | null {
  try {
    if (payload[0] === RDB_TYPE.string) return readDumpPayload(payload, limits);
    return readDumpPayload(payload, {
      ...limits,
      arraySliceSize: limits.arraySliceSize ?? 4096,
      moduleTypeOf: (name) => limits.moduleTypeOf?.(name) ?? moduleTypeIn([vectorSetModule], name),
      set: { ...limits.set, hasListpacks: true },
    });
  } catch (error) {
    if (error instanceof RdbFormatError) return null;
    throw error;
  }
}

/**
 * Whether convertToRdbVersion() would return an equal value for every RDB version.
 * @param type the RDB type from which the value was read.
 */
export function isPortable(type: number, value: StoredValue): boolean {
  if (typeof value === 'string') return true;
  if (type === RDB_TYPE.zset2) return value.encoding === 'skiplist';
  return type === RDB_TYPE.hash || type === RDB_TYPE.hashListpack || type === RDB_TYPE.streamListpacks2;
}

/** The value in the encoding of another RDB version, without the bookkeeping which that version lacks. */
export function convertToRdbVersion(
  value: StoredValue,
  rdbVersion: number,
  limits: ValueLimits,
): StoredValue {
  return typeof value === 'string'
    ? value
    : readDumpPayload(createDumpPayload(value, rdbVersion, false), limits);
}

/** Why the release cannot hold the value; null if it can. */
export function whyIncompatible(value: StoredValue, version: RedisVersion): string | null {
  if (typeof value === 'string') return null;
  const [what, exists] =
    value.type === 'hash' && value.expiringCount > 0
      ? ['has hash fields with a TTL', hasFieldTtls]
      : value.type === 'stream' && [...value.groups.values()].some(({ released }) => released.size > 0)
        ? ['has entries released by XNACK', hasXnack]
        : [
            `is of the type ${typeNameOf(value)}`,
            typeNameOf(value) === 'vectorset' ? hasVectorSets : HAS_TYPE[typeOfValue(value)],
          ];
  if (exists(version)) return null;
  return `${what}, which release ${version} does not support (use ${REDIS_VERSIONS.filter(exists).join(', ')})`;
}

/** Whether the value contains timestamps: TTLs of hash fields, or the times of stream consumers. */
export function hasTimestamps(value: StoredValue): boolean {
  if (typeof value === 'string') return false;
  if (value.type === 'hash') return value.expiringCount > 0;
  return value.type === 'stream' && [...value.groups.values()].some(({ consumers }) => consumers.size > 0);
}

/**
 * Adds `byMs` to the timestamps in a value, so that its field TTLs and idle times are as they were at the
 * dump.
 */
export function shiftTimestamps(value: StoredValue, byMs: number): void {
  if (typeof value === 'string') return;
  if (value.type === 'hash') {
    for (const field of value.fields()) {
      const atMs = value.expiryOf(field);
      if (atMs !== null) value.loadExpiry(field, shiftExpiry(atMs, byMs));
    }
  } else if (value.type === 'stream') {
    for (const group of value.groups.values()) {
      for (const [, entry] of group.pending.from(0n))
        if (entry.consumer !== null) entry.deliveredAtMs += byMs;
      for (const consumer of group.consumers.values()) {
        consumer.seenAtMs += byMs;
        if (consumer.activeAtMs !== NEVER_ACTIVE) consumer.activeAtMs += byMs;
      }
    }
  }
}

/** Adds `byMs` to an expiry time, and clamps the result to the range that Redis accepts. */
export function shiftExpiry(atMs: bigint | number, byMs: number): bigint | number {
  const sum = Number(atMs) + byMs;
  if (sum <= Number.MAX_SAFE_INTEGER) return Math.max(1, sum);
  const exact = BigInt(atMs) + BigInt(byMs);
  return exact < LATEST_TIME ? exact : LATEST_TIME;
}
