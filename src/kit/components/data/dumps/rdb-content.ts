/**
 * Reads an RDB file without a node. Each value is decoded to check it, and then dropped: its DUMP payload is
 * made of the file's own bytes.
 */
import { hashSlotOfBytes } from '../../../../../fixtures/key-slot.js';
import { currentNowMs } from '../../../../runtime/natives.js';
import { SLOT_COUNT } from '../../../../server/cluster/constants.js';
import type { DefinitionCommand } from '../../../../server/commands/modules-api.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import { createDumpPayload, payloadOf } from '../../../../server/rdb/dump-payload.js';
import type { RdbReader } from '../../../../server/rdb/rdb-reader.js';
import { type EncodedValue, hasRdbSignature, type RdbSink } from '../../../../server/rdb/read-rdb.js';
import { skipValue } from '../../../../server/rdb/skip-value.js';
import { asBuffer, type ByteString } from '../../../../server/resp/byte-string.js';
import { readLibraryHeader } from '../../../../server/scripting/library-header.js';
import type { DumpedKey } from '../snapshot/assemble.js';
import type { CheckedKey } from '../snapshot/plan.js';
import { portableFormat, SavedValue, type ValueFormat } from '../snapshot/saved-value.js';
import { hasTimestamps, isPortable } from '../snapshot/values.js';
import { type InputFile, MAKE_DUMP_ADVICE } from './input-files.js';
import { rejectReadSnapshot } from './limits.js';
import { rdbOptionsFor, readRdbFile } from './rdb-loader.js';
import type { KeySelection } from './selection.js';

/** The selected keys, function libraries and search indexes of one RDB file. */
export class RdbContent implements RdbSink {
  readonly file: InputFile;
  keys: (DumpedKey & CheckedKey)[] = [];
  /** The source code of each function library, by its name. */
  readonly libraries = new Map<ByteString, ByteString>();
  readonly definitions: DefinitionCommand[] = [];
  /** The module types whose auxiliary data was skipped, because only those modules know its format. */
  readonly skippedTypes: string[] = [];
  /** Whether the file is the base of an AOF, which other files continue. */
  isAofBase = false;
  readonly #selection: KeySelection;
  /** The format in which values are measured for the first restore; null if nothing is kept for it. */
  readonly #format: ValueFormat | null;
  #rdbVersion = 0;
  #writtenAtMs = Math.floor(currentNowMs());

  /**
   * Reads a file whose limits have been checked.
   * @param keepsDecoded whether to keep strings and the measures of other values for the first restore.
   * @throws RedisTestClusterError INVALID_ARGUMENT
   */
  constructor(file: InputFile, selection: KeySelection, keepsDecoded: boolean) {
    this.file = file;
    this.#selection = selection;
    const options = rdbOptionsFor(file);
    this.#format = keepsDecoded ? portableFormat(options.limits, options.rdbVersion) : null;
    const { bytes, slotImports } = readRdbFile(file, this, options);
    // Other bytes may follow, such as the end mark that `redis-cli --rdb -` prints.
    const rest = file.bytes.subarray(bytes);
    if (/[*#]/.test(rest.toString('latin1', 0, 1))) refuseAof(file);
    if (hasRdbSignature(rest))
      rejectReadSnapshot(`${file.name} holds several RDB files. Pass each one as an argument`);
    if (slotImports.length === 0) return;
    // Until an atomic slot migration ends, its keys belong to the source, and the target hides its copies.
    const importing = new Uint8Array(SLOT_COUNT);
    for (const [first, last] of slotImports.flatMap(({ ranges }) => ranges))
      importing.fill(1, first, last + 1);
    this.keys = this.keys.filter(({ name }) => importing[hashSlotOfBytes(name)] === 0);
  }

  onVersion(rdbVersion: number): void {
    this.#rdbVersion = rdbVersion;
  }

  onAux(name: ByteString, value: ByteString): void {
    if (name === 'aof-base') this.isAofBase = value === '1';
    if (name === 'ctime' && /^\d{1,12}$/.test(value)) this.#writtenAtMs = Number(value) * 1000;
  }

  skipsValue(db: number, name: ByteString, type: number, reader: RdbReader): boolean {
    if (this.#selection.takes(db, name)) return false;
    skipValue(type, reader);
    return true;
  }

  onKey(...[db, name, value, expiresAtMs, , encoded]: Parameters<RdbSink['onKey']>): boolean {
    const ttlMs = expiresAtMs === null ? null : Number(expiresAtMs) - this.#writtenAtMs;
    const payload = ttlMs !== null && ttlMs < 0 ? null : this.#payloadOf(value, encoded);
    if (payload !== null) {
      const atMs = hasTimestamps(value) ? this.#writtenAtMs : null;
      const saved = asBuffer(payload).toString('base64');
      const checked = this.#checked(value, saved, encoded);
      this.keys.push({ db: this.#selection.targetOf(db), name, value: saved, ttlMs, atMs, checked });
    }
    return true;
  }

  onFunction(code: ByteString): void {
    this.libraries.set(readLibraryHeader(code).name, code);
  }

  onDefinition(definition: DefinitionCommand): void {
    this.definitions.push(definition);
  }

  skipsModuleAux(typeName: string): boolean {
    if (!this.skippedTypes.includes(typeName)) this.skippedTypes.push(typeName);
    return true;
  }

  /** What a restore on any release can take over from the decoded value. */
  #checked(value: StoredValue, saved: string, { type }: EncodedValue): CheckedKey['checked'] {
    if (this.#format === null) return null;
    if (typeof value === 'string') return value;
    // The length of a stream's payload depends on the release.
    if (value.type === 'stream' || !isPortable(type, value)) return null;
    return SavedValue.of(value, saved, this.#format, null);
  }

  /** The value's DUMP payload without expired hash fields; null if all of its fields have expired. */
  #payloadOf(value: StoredValue, { type, start, end }: EncodedValue): Uint8Array | null {
    if (typeof value !== 'string' && value.type === 'hash' && value.takeExpired(this.#writtenAtMs).length > 0)
      return value.size === 0 ? null : createDumpPayload(value, this.#rdbVersion);
    const bytes = this.file.bytes.subarray(start, end);
    return payloadOf({ type, write: (writer) => writer.bytes(bytes) }, this.#rdbVersion);
  }
}

export function refuseAof({ name }: InputFile): never {
  return rejectReadSnapshot(`${name} is an append-only file (AOF). ${MAKE_DUMP_ADVICE}`);
}
