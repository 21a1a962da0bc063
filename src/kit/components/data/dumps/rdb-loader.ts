/** Runs the RDB loader on a file without a node, and words its errors. */
import { valueLimitsOf } from '../../../../server/commands/value-limits.js';
import { Config } from '../../../../server/config/config.js';
import { MODULE_NAMES, modulesOf } from '../../../../server/modules/index.js';
import { RdbFormatError } from '../../../../server/rdb/rdb-format-error.js';
import { type RdbInfo, type RdbSink, type ReadRdbOptions, readRdb } from '../../../../server/rdb/read-rdb.js';
import { skipValue } from '../../../../server/rdb/skip-value.js';
import {
  REDIS_VERSIONS,
  type RedisVersion,
  releaseOf,
  releaseTitleOf,
} from '../../../../server/releases/releases.js';
import { LibraryError } from '../../../../server/scripting/library-error.js';
import type { InputFile } from './input-files.js';
import { rejectReadSnapshot, type SizeTotals } from './limits.js';
import type { KeySelection } from './selection.js';

/** The highest value of the directive `databases`. */
const MOST_DATABASES = 2 ** 31 - 1;

/** The options of the newest release that could have written the file, with all modules. */
export function rdbOptionsFor(file: InputFile): ReadRdbOptions {
  const version = newestReleaseFor(file);
  const commands = { modules: modulesOf(version, MODULE_NAMES) };
  return {
    rdbVersion: releaseOf(version).rdbVersion,
    databaseCount: MOST_DATABASES,
    limits: valueLimitsOf({ version, config: new Config({}, version), commands }),
  };
}

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function readRdbFile(file: InputFile, sink: RdbSink, options: ReadRdbOptions): RdbInfo {
  try {
    return readRdb(file.bytes, sink, options);
  } catch (error) {
    if (!(error instanceof RdbFormatError || error instanceof LibraryError)) throw error;
    return rejectReadSnapshot(`${file.name} ${problemOf(error, newestReleaseFor(file))}`);
  }
}

/** Adds the selected keys of a file to the totals, without decoding a value. */
export function addFileToTotals(file: InputFile, selection: KeySelection, totals: SizeTotals): void {
  /** The length of the last string that was decompressed, which may be the name of the current key. */
  let lastLength = 0;
  const sink: RdbSink = {
    skipsValue(db, name, type, reader) {
      if (selection.takes(db, name)) totals.addKey(file.name, name, type, reader);
      else {
        skipValue(type, reader);
        if (name.length === lastLength) totals.add(file.name, 'decompressedBytes', -lastLength);
      }
      lastLength = 0;
      return true;
    },
    onKey: () => true,
    skipsModuleAux: () => true,
  };
  const onDecompress = (length: number): void => {
    lastLength = length;
    totals.add(file.name, 'decompressedBytes', length);
  };
  readRdbFile(file, sink, { ...rdbOptionsFor(file), checksum: false, onDecompress });
}

function newestReleaseFor({ bytes }: InputFile): RedisVersion {
  const family = bytes.toString('latin1', 0, 6) === 'VALKEY' ? 'valkey' : 'redis';
  return REDIS_VERSIONS.findLast((version) => releaseOf(version).family === family) as RedisVersion;
}

/** Describes an error of the loader, as the rest of a sentence that begins with the file's name. */
function problemOf({ message }: Error, newest: RedisVersion): string {
  if (message.startsWith('Unexpected EOF')) return `is truncated or damaged: ${message}. Copy it again`;
  if (message.includes('no matching module'))
    return `has data of an unknown module: ${message}. Make a dump without that module's data`;
  if (message.startsWith("Can't handle RDB"))
    return `cannot be loaded: ${message}. The newest known format is version ${releaseOf(newest).rdbVersion}, of ${releaseTitleOf(newest)}`;
  return `cannot be loaded: ${message}`;
}
