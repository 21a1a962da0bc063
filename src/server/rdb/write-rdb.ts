/** Writes a whole RDB file (rdbSaveRio in rdb.c). https://rdb.fnordig.de/file_format.html */

import type { StoredValue } from '../keyspace/values/stored-value.js';
import type { ByteString } from '../resp/byte-string.js';
import { CRC64_START } from './crc64.js';
import type { SlotImportRecord } from './rdb-file.js';
import {
  AUX_OPEN_SLOTS,
  DEFINITIONS_MODULE_ID,
  OPCODE,
  type ReplicationPoint,
  rdbSignatureOf,
} from './rdb-file.js';
import { RdbWriter } from './rdb-writer.js';
import { writableValue } from './value-codecs.js';

/** The part of keyspace/database.ts that the writer needs. */
export interface WritableDatabase {
  readonly index: number;
  readonly size: number;
  readonly expiringCount: number;
  entries(): Iterable<readonly [ByteString, StoredValue]>;
  /** Unix ms, or null for a key without expiry. */
  exactExpiry(key: ByteString): bigint | number | null;
  idleSeconds(key: ByteString): number;
  frequency(key: ByteString): number;
}

export interface WriteRdbOptions {
  readonly rdbVersion: number;
  /** The server version to record in the file, e.g. 7.2.4. */
  readonly redisVersion: string;
  /** Names the AUX field `redis-ver` (the default) or `valkey-ver`. */
  readonly family?: 'redis' | 'valkey';
  readonly nowMs: number;
  readonly usedMemoryBytes: number;
  readonly replication?: ReplicationPoint | undefined;
  readonly isAofBase?: boolean;
  /** The master's migrating and importing slots; see cluster/slots/open-slots-text.ts. */
  readonly openSlots?: string | null;
  readonly slotImports?: readonly SlotImportRecord[];
  /** Code of the function libraries. */
  readonly functions?: Iterable<ByteString>;
  /** Commands that recreate what modules keep outside of keys, such as FT.CREATE. */
  readonly definitions?: readonly (readonly ByteString[])[];
  /** Whether each key's LRU idle time or LFU counter is saved (maxmemory-policy); neither if absent. */
  readonly use?: 'idle' | 'frequency' | undefined;
  /** Directives rdbcompression and rdbchecksum; both yes by default. */
  readonly compress?: boolean;
  readonly checksum?: boolean;
}

/** Builds an RDB file from these databases, including expired keys. */
export function writeRdb(databases: Iterable<WritableDatabase>, options: WriteRdbOptions): Uint8Array {
  const writer = new RdbWriter(options.compress ?? true);
  writer.rawString(rdbSignatureOf(options.rdbVersion));
  writeAuxFields(writer, options);
  for (const code of options.functions ?? []) {
    writer.byte(OPCODE.function);
    writer.string(code);
  }
  for (const argv of options.definitions ?? []) {
    writer.byte(OPCODE.moduleAux);
    writer.length64(DEFINITIONS_MODULE_ID);
    // Written as typed module fields, so that other tools can skip them: when to load (before the keys), the argument count,
    // the arguments and the end mark.
    for (const field of [2, 1, 2, argv.length]) writer.len(field);
    for (const argument of argv) {
      writer.len(5);
      writer.string(argument);
    }
    writer.len(0);
  }
  for (const { name, ranges } of options.slotImports ?? []) {
    writer.byte(OPCODE.slotImport);
    writer.string(name);
    writer.len(ranges.length);
    for (const slot of ranges.flat()) writer.len(slot);
  }
  for (const database of databases) {
    if (database.size > 0) writeDatabase(writer, database, options);
  }
  writer.byte(OPCODE.end);
  if (options.checksum ?? true) writer.checksum();
  else writer.crc(CRC64_START);
  return writer.finish();
}

function writeAuxFields(writer: RdbWriter, options: WriteRdbOptions): void {
  const aux = (name: ByteString, value: ByteString): void => {
    writer.byte(OPCODE.aux);
    writer.string(name);
    writer.string(value);
  };
  aux(`${options.family ?? 'redis'}-ver`, options.redisVersion);
  aux('redis-bits', '64');
  aux('ctime', String(Math.floor(options.nowMs / 1000)));
  aux('used-mem', String(options.usedMemoryBytes));
  if (options.replication !== undefined) {
    aux('repl-stream-db', String(options.replication.streamDbIndex));
    aux('repl-id', options.replication.replicationId);
    aux('repl-offset', String(options.replication.replicationOffset));
  }
  aux('aof-base', options.isAofBase === true ? '1' : '0');
  if (typeof options.openSlots === 'string') aux(AUX_OPEN_SLOTS, options.openSlots);
}

function writeDatabase(
  writer: RdbWriter,
  database: WritableDatabase,
  { rdbVersion, use }: WriteRdbOptions,
): void {
  writer.byte(OPCODE.selectDatabase);
  writer.len(database.index);
  writer.byte(OPCODE.resizeDatabase);
  writer.len(database.size);
  writer.len(database.expiringCount);
  for (const [key, value] of database.entries()) {
    const expiresAtMs = database.expiringCount === 0 ? null : database.exactExpiry(key);
    if (expiresAtMs !== null) {
      writer.byte(OPCODE.expireTimeMs);
      writer.int64LE(expiresAtMs);
    }
    if (use === 'idle') {
      writer.byte(OPCODE.idle);
      writer.len(database.idleSeconds(key));
    } else if (use === 'frequency') {
      writer.byte(OPCODE.frequency);
      writer.byte(database.frequency(key));
    }
    const writable = writableValue(value, rdbVersion);
    writer.byte(writable.type);
    writer.string(key);
    writable.write(writer);
  }
}
