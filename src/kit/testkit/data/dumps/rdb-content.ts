/**
 * Reads an RDB file without a node. Each value is decoded to check it, and then dropped: its DUMP payload is
 * made of the file's own bytes.
 */
import { hashSlotOfBytes } from '../../../../../fixtures/key-slot.js';
import { currentNowMs } from '../../../../runtime/natives.js';
import { SLOT_COUNT } from '../../../../server/cluster/constants.js';
import type { Definition } from '../../../../server/commands/modules-port.js';
import { valueLimitsOf } from '../../../../server/commands/value-limits.js';
import { Config } from '../../../../server/config/config.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import { MODULE_NAMES, modulesOf } from '../../../../server/modules/index.js';
import { createDumpPayload, payloadOf } from '../../../../server/rdb/dump-payload.js';
import { RdbFormatError } from '../../../../server/rdb/rdb-format-error.js';
import {
  beginsAsRdb,
  type EncodedValue,
  type RdbInfo,
  type RdbSink,
  readRdb,
} from '../../../../server/rdb/read-rdb.js';
import {
  REDIS_VERSIONS,
  type RedisVersion,
  type ReleaseFamily,
  releaseOf,
  titleOf,
} from '../../../../server/releases/releases.js';
import { asBuffer, type ByteString } from '../../../../server/resp/byte-string.js';
import { LibraryError } from '../../../../server/scripting/library-error.js';
import { readLibraryHeader } from '../../../../server/scripting/library-header.js';
import type { DumpedKey } from '../snapshot/assemble.js';
import { holdsTimes } from '../snapshot/values.js';
import type { InputFile } from './input-files.js';
import { refuse, type Totals } from './limits.js';

/** The module types under which a real search module saves its indexes and its spelling dictionaries. */
const REAL_SEARCH_TYPES = ['ft_index0', 'scdtype00'];
/** The highest value of the directive `databases`. */
const MOST_DATABASES = 2 ** 31 - 1;

/** The keys, function libraries and search indexes of one RDB file. */
export class RdbContent implements RdbSink {
  readonly file: InputFile;
  keys: DumpedKey[] = [];
  /** The source code of each function library, by its name. */
  readonly libraries = new Map<ByteString, ByteString>();
  readonly definitions: Definition[] = [];
  /** Whether the file has data of a real search module, which was skipped because its format is not public. */
  hasRealSearchData = false;
  readonly #totals: Totals;
  #rdbVersion = 0;
  #writtenAtMs = Math.floor(currentNowMs());

  /** Reads the file. @throws RedisTestClusterError INVALID_ARGUMENT */
  constructor(file: InputFile, totals: Totals) {
    this.file = file;
    this.#totals = totals;
    const { bytes, slotImports } = this.#read();
    // Other bytes may follow, such as the end mark that `redis-cli --rdb -` prints.
    const rest = file.bytes.subarray(bytes);
    if (/[*#]/.test(rest.toString('latin1', 0, 1))) refuseAof(file);
    if (beginsAsRdb(rest)) refuse(`${file.name} holds several RDB files. Pass each one as an argument`);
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
    if (name === 'ctime' && /^\d{1,12}$/.test(value)) this.#writtenAtMs = Number(value) * 1000;
  }

  onKey(...[db, name, value, expiresAtMs, , encoded]: Parameters<RdbSink['onKey']>): boolean {
    this.#totals.add(this.file.name, 'keys', 1);
    const ttlMs = expiresAtMs === null ? null : Number(expiresAtMs) - this.#writtenAtMs;
    const payload = ttlMs !== null && ttlMs < 0 ? null : this.#payloadOf(value, encoded);
    if (payload !== null) {
      const atMs = holdsTimes(value) ? this.#writtenAtMs : null;
      this.keys.push({ db, name, value: asBuffer(payload).toString('base64'), ttlMs, atMs });
    }
    return true;
  }

  onFunction(code: ByteString): void {
    this.libraries.set(readLibraryHeader(code).name, code);
  }

  onDefinition(definition: Definition): void {
    this.definitions.push(definition);
  }

  skipsModuleAux(typeName: string): boolean {
    const isSearch = REAL_SEARCH_TYPES.includes(typeName);
    this.hasRealSearchData ||= isSearch;
    return isSearch;
  }

  #read(): RdbInfo {
    const { name, bytes } = this.file;
    const version = newestRelease(bytes.toString('latin1', 0, 6) === 'VALKEY' ? 'valkey' : 'redis');
    const commands = { modules: modulesOf(version, MODULE_NAMES) };
    try {
      return readRdb(bytes, this, {
        rdbVersion: releaseOf(version).rdbVersion,
        databaseCount: MOST_DATABASES,
        limits: valueLimitsOf({ version, config: new Config({}, version), commands }),
        onDecompress: (length) => this.#totals.add(name, 'decompressedBytes', length),
      });
    } catch (error) {
      if (!(error instanceof RdbFormatError || error instanceof LibraryError)) throw error;
      return refuse(`${name} ${problemOf(error, version)}`);
    }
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
  return refuse(`${name} is an append-only file (AOF). Make an RDB file with redis-cli --rdb dump.rdb`);
}

function newestRelease(family: ReleaseFamily): RedisVersion {
  return REDIS_VERSIONS.findLast((version) => releaseOf(version).family === family) as RedisVersion;
}

/** Describes an error of the loader, as the rest of a sentence that begins with the file's name. */
function problemOf({ message }: Error, newest: RedisVersion): string {
  if (message.startsWith('Unexpected EOF')) return `is truncated or damaged: ${message}. Copy it again`;
  if (message.includes('no matching module'))
    return `has data of an unknown module: ${message}. Make a dump without that module's data`;
  if (message.startsWith("Can't handle RDB"))
    return `cannot be loaded: ${message}. The newest known format is version ${releaseOf(newest).rdbVersion}, of ${titleOf(newest)}`;
  return `cannot be loaded: ${message}`;
}
