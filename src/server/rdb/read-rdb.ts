/** Reads a whole RDB file (rdbLoadRioWithLoadingCtx in rdb.c) and hands its contents over one by one. */

import type { StoredValue } from '../keyspace/values/stored-value.js';
import { asBuffer, type ByteString } from '../resp/byte-string.js';
import { parseSafeInteger } from '../resp/integer.js';
import { skipModuleFields, typeNameOfModuleId } from './codecs/module-codec.js';
import { crc64 } from './crc64.js';
import type { SlotImportRecord } from './rdb-file.js';
import {
  canReadRdbVersion,
  DEFINITIONS_MODULE_ID,
  FIRST_VERSION_WITH_CHECKSUM,
  isUnknownRdbType,
  OPCODE,
  RDB_VERSION_VALKEY,
} from './rdb-file.js';
import { DuplicateKeyError, RdbFormatError } from './rdb-format-error.js';
import { RdbReader, shortRead } from './rdb-reader.js';
import type { ValueLimits } from './value-codec.js';
import { readValue } from './value-codecs.js';

const MAGICS = ['REDIS', 'VALKEY'] as const;
const HEADER_LENGTH = 9;
const LONGEST_MAGIC = 6;
const CHECKSUM_LENGTH = 8;
const LAST_SLOT = 16_383;

/** Whether a file begins as an RDB file does, whatever its version is. */
export function hasRdbSignature(file: Uint8Array): boolean {
  const start = Buffer.from(file.subarray(0, LONGEST_MAGIC)).toString('latin1');
  return MAGICS.some((magic) => start.startsWith(magic));
}

/** A key's LRU idle time or LFU counter, if the file has one. */
export interface KeyAccessInfo {
  readonly idleSeconds?: number;
  readonly frequency?: number;
}

/** The RDB type of a value, and the range of its bytes in the file. */
export interface EncodedValue {
  readonly type: number;
  readonly start: number;
  readonly end: number;
}

/** Receives the contents of an RDB file, in file order. */
export interface RdbSink {
  onVersion?(rdbVersion: number): void;
  /** An AUX field, such as `ctime`. */
  onAux?(name: ByteString, value: ByteString): void;
  /** Lets the sink pass over a key. @returns true if it has moved the reader past the value. */
  skipsValue?(dbIndex: number, key: ByteString, type: number, reader: RdbReader): boolean;
  /**
   * Receives a key, even an expired one. `expiresAtMs` is null without a TTL, else Unix ms. @returns false for a
   * duplicate.
   */
  onKey(
    dbIndex: number,
    key: ByteString,
    value: StoredValue,
    expiresAtMs: bigint | number | null,
    use: KeyAccessInfo | null,
    encoded: EncodedValue,
  ): boolean;
  onFunction?(code: ByteString): void;
  /** A command that recreates something which a module keeps outside of keys, such as FT.CREATE. */
  onDefinition?(argv: readonly ByteString[]): void;
  /** Decides whether the AUX data of a real module is skipped. By default, the file is refused. */
  skipsModuleAux?(typeName: string): boolean;
}

export interface ReadRdbOptions {
  /** The reading node's own RDB version, which decides the versions that it accepts; see canReadRdbVersion(). */
  readonly rdbVersion: number;
  /** Whether rdb-version-check is `relaxed`, so that other versions are tried too. */
  readonly isRelaxed?: boolean;
  /** The `databases` directive. */
  readonly databaseCount: number;
  readonly limits: ValueLimits;
  /** The `rdbchecksum` directive; true by default. */
  readonly checksum?: boolean;
  /** Receives the full length of a string that is about to be decompressed, and may throw to enforce a limit. */
  readonly onDecompress?: (bytes: number) => void;
}

export interface RdbInfo {
  readonly rdbVersion: number;
  /** The AUX fields by their names, in the order of the file. */
  readonly aux: ReadonlyMap<ByteString, ByteString>;
  readonly slotImports: readonly SlotImportRecord[];
  readonly keys: number;
  /** The length of the RDB data; the file may continue after it. */
  readonly bytes: number;
  /** The number of empty collections, which Redis does not load. */
  readonly emptyKeysSkipped: number;
  /** From the AUX fields repl-stream-db, repl-id and repl-offset; null if missing or invalid. */
  readonly streamDbIndex: number | null;
  readonly replicationId: string | null;
  readonly replicationOffset: number | null;
}

/** Throws RdbFormatError if the file is malformed, possibly after the sink has received part of it. */
export function readRdb(file: Uint8Array, sink: RdbSink, options: ReadRdbOptions): RdbInfo {
  const reader = new RdbReader(file);
  reader.onDecompress = options.onDecompress;
  const rdbVersion = readHeader(reader, options);
  sink.onVersion?.(rdbVersion);
  const aux = new Map<ByteString, ByteString>();
  const slotImports: SlotImportRecord[] = [];
  let dbIndex = 0;
  let keys = 0;
  let emptyKeysSkipped = 0;
  let expiresAtMs: bigint | number | null = null;
  let use: KeyAccessInfo | null = null as KeyAccessInfo | null;
  for (let opcode = reader.byte(); opcode !== OPCODE.end; opcode = reader.byte()) {
    if (isUnknownRdbType(opcode, rdbVersion, options.rdbVersion))
      throw new RdbFormatError(
        `Can't handle foreign type or opcode ${opcode} in RDB with version ${rdbVersion}`,
      );
    switch (opcode) {
      case OPCODE.expireTimeMs:
        expiresAtMs = expiry(reader.int64LE());
        break;
      case OPCODE.expireTimeSeconds:
        expiresAtMs = reader.int32LE() * 1000;
        break;
      case OPCODE.frequency:
        use = { ...(use ?? {}), frequency: reader.byte() };
        break;
      case OPCODE.idle:
        use = { ...(use ?? {}), idleSeconds: reader.len() };
        break;
      case OPCODE.selectDatabase:
        dbIndex = reader.len();
        if (dbIndex >= options.databaseCount) throw tooManyDatabases(options.databaseCount);
        break;
      case OPCODE.resizeDatabase:
        reader.len();
        reader.len();
        break;
      case OPCODE.slotInfo:
        for (let number = 0; number < 3; number++) reader.len();
        break;
      case OPCODE.slotImport:
        slotImports.push(readSlotImport(reader));
        break;
      case OPCODE.aux: {
        const [name, value] = [reader.string(), reader.string()];
        aux.set(name, value);
        sink.onAux?.(name, value);
        break;
      }
      case OPCODE.function: {
        const code = reader.string();
        sink.onFunction?.(code);
        break;
      }
      case OPCODE.functionPreview:
        throw new RdbFormatError('Pre-release function format not supported.');
      case OPCODE.moduleAux:
        readModuleAux(reader, sink);
        break;
      default: {
        const key = reader.string();
        if (sink.skipsValue?.(dbIndex, key, opcode, reader) !== true) {
          const start = reader.position;
          const value = readValue(opcode, reader, options.limits);
          const encoded = { type: opcode, start, end: reader.position };
          if (value === null) emptyKeysSkipped++;
          else if (sink.onKey(dbIndex, key, value, expiresAtMs, use, encoded)) keys++;
          else throw new DuplicateKeyError(`RDB has duplicated key '${key}' in DB ${dbIndex}`);
        }
        expiresAtMs = null;
        use = null;
      }
    }
  }
  if (rdbVersion >= FIRST_VERSION_WITH_CHECKSUM) verifyChecksum(file, reader, options.checksum ?? true);
  const replicationId = aux.get('repl-id');
  return {
    rdbVersion,
    aux,
    slotImports,
    keys,
    bytes: reader.position,
    emptyKeysSkipped,
    streamDbIndex: parseSafeInteger(aux.get('repl-stream-db') ?? ''),
    replicationId: replicationId?.length === 40 ? replicationId : null,
    replicationOffset: parseSafeInteger(aux.get('repl-offset') ?? ''),
  };
}

function readHeader(reader: RdbReader, { rdbVersion: newestVersion, isRelaxed }: ReadRdbOptions): number {
  if (reader.remaining < HEADER_LENGTH) throw shortRead();
  const signature = reader.rawString(HEADER_LENGTH);
  const magic = MAGICS.find((name) => signature.startsWith(name));
  if (magic === undefined) throw new RdbFormatError('Wrong signature trying to load DB from file');
  // Like C's atoi: parses the leading digits, and gives 0 without any.
  const version = Number(/^\d*/.exec(signature.slice(magic.length))?.[0] ?? 0);
  const isOfValkey = version >= RDB_VERSION_VALKEY;
  if (!canReadRdbVersion(version, newestVersion, isRelaxed) || isOfValkey !== (magic === 'VALKEY'))
    throw new RdbFormatError(`Can't handle RDB format version ${version}`);
  return version;
}

function readModuleAux(reader: RdbReader, sink: RdbSink): void {
  const id = reader.length64();
  if (id === DEFINITIONS_MODULE_ID) {
    const argv = readDefinition(reader);
    sink.onDefinition?.(argv);
    return;
  }
  const name = typeNameOfModuleId(id);
  if (sink.skipsModuleAux?.(name) !== true)
    throw new RdbFormatError(
      `The RDB file contains AUX module data I can't load: no matching module '${name}'`,
    );
  skipModuleFields(reader);
}

function readDefinition(reader: RdbReader): ByteString[] {
  const after = (...kinds: number[]): RdbReader => {
    if (kinds.some((kind) => reader.byte() !== kind)) throw new RdbFormatError('Broken module data');
    return reader;
  };
  const argv = Array.from({ length: after(2, 1, 2).count(2) }, () => after(5).string());
  after(0);
  return argv;
}

function readSlotImport(reader: RdbReader): SlotImportRecord {
  const name = reader.string();
  const ranges = Array.from({ length: reader.count(2) }, () => {
    const [first, last] = [reader.len(), reader.len()];
    if (first > last || last > LAST_SLOT)
      throw new RdbFormatError(`Invalid slot import range in RDB: start=${first} end=${last}`);
    return [first, last] as const;
  });
  return { name, ranges };
}

/** -1 is how Redis marks a key without expiry. */
function expiry(atMs: bigint | number): bigint | number | null {
  return atMs === -1 ? null : atMs;
}

function verifyChecksum(file: Uint8Array, reader: RdbReader, wanted: boolean): void {
  const end = reader.position;
  const buffer = asBuffer(reader.bytes(CHECKSUM_LENGTH));
  const low = buffer.readUInt32LE(0);
  const high = buffer.readUInt32LE(4);
  if (!wanted || (low === 0 && high === 0)) return;
  const sum = crc64(file, 0, end);
  if (sum.low !== low || sum.high !== high) throw new RdbFormatError('RDB CRC error');
}

function tooManyDatabases(count: number): RdbFormatError {
  return new RdbFormatError(
    `FATAL: Data file was created with a Redis server configured to handle more than ${count} databases. Exiting`,
  );
}
