/**
 * The interface that encodes a value type for RDB and DUMP. A new type needs a file in codecs/, and entries in
 * value-codecs.ts and skip-value.ts.
 */

import type { HashLimits } from '../keyspace/values/hash-value.js';
import type { ListLimits } from '../keyspace/values/list-value.js';
import type { ModuleType } from '../keyspace/values/module-value.js';
import type { SetLimits } from '../keyspace/values/set-value.js';
import type { SortedSetLimits } from '../keyspace/values/sorted-set-value.js';
import type { StoredValue } from '../keyspace/values/stored-value.js';
import type { RdbReader } from './rdb-reader.js';
import type { RdbWriter } from './rdb-writer.js';

/** RDB type numbers (rdb.h). */
export const RDB_TYPE = {
  string: 0,
  list: 1,
  set: 2,
  zset: 3,
  hash: 4,
  zset2: 5,
  /** A value of a module. Its module id names the type. */
  module2: 7,
  hashZipmap: 9,
  listZiplist: 10,
  setIntset: 11,
  zsetZiplist: 12,
  hashZiplist: 13,
  listQuicklist: 14,
  hashListpack: 16,
  zsetListpack: 17,
  listQuicklist2: 18,
  streamListpacks: 15,
  streamListpacks2: 19,
  setListpack: 20,
  streamListpacks3: 21,
  /** Valkey 9: a hash with field TTLs. */
  hash2: 22,
  /** Redis 7.4: a hash with field TTLs, as a hash table and as a listpack. */
  hashMetadata: 24,
  hashListpackEx: 25,
  /** Redis 8.6: a stream with idempotent producers. */
  streamListpacks5: 26,
  /** Redis 8.8: a stream with entries released by XNACK, and an array. */
  streamReleased: 27,
  array: 28,
} as const;

/** The directives that decide which encoding a value gets when it is loaded. */
export interface ValueLimits {
  readonly hash: HashLimits;
  readonly zset: SortedSetLimits;
  readonly list: ListLimits;
  readonly set: SetLimits;
  /** Undefined in a release without arrays. */
  readonly arraySliceSize?: number | undefined;
  /** Finds a type among the node's modules. */
  readonly moduleTypeOf?: (name: string) => ModuleType | undefined;
}

export interface RdbValueCodec {
  readonly types: readonly number[];
  /** True for the values this codec writes. */
  handles(value: StoredValue): boolean;
  /** @param type one of `types`. @returns null for an empty collection, which Redis skips. Throws RdbFormatError. */
  read(type: number, reader: RdbReader, limits: ValueLimits): StoredValue | null;
  /** The RDB type that a value is written as. @param rdbVersion the version being written. */
  typeOf(value: StoredValue, rdbVersion: number): number;
  /** Writes the value without its type. */
  write(value: StoredValue, writer: RdbWriter, rdbVersion: number): void;
}
