/** keys() and getData() on any backend. Loaded at the first use of either. */
import type { DataEntry } from '../../../../api/data/entry.js';
import { fromEntries } from '../../../../api/data/from-entries.js';
import { bytesOfText, fromPropertyName, type StringOrBytes, textOfBytes } from '../../../../api/data/text.js';
import type { DataOptions, DataValue } from '../../../../api/types/data.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import type { Kit } from '../../kit.js';
import { DataMasters } from '../snapshot/masters.js';
import { BuiltInValueReader } from './built-in-values.js';
import { ServerValueReader } from './server-values.js';

type Pattern = string | Uint8Array | undefined;

/** Reads the keys that match a pattern, sorted by their bytes. */
interface ValueReader {
  names(pattern: ByteString): ByteString[] | Promise<ByteString[]>;
  entries(pattern: ByteString): DataEntry[] | Promise<DataEntry[]>;
}

export async function readKeys(kit: Kit, pattern: Pattern, options: DataOptions): Promise<StringOrBytes[]> {
  return (await readerOf('keys()', kit, options).names(bytesOf(pattern))).map(textOfBytes);
}

export async function readEntries(kit: Kit, pattern: Pattern, options: DataOptions): Promise<DataEntry[]> {
  return await readerOf('getData()', kit, options).entries(bytesOf(pattern));
}

export async function getData(
  kit: Kit,
  pattern: Pattern,
  options: DataOptions,
): Promise<Record<string, DataValue>> {
  return fromEntries(await readEntries(kit, pattern, options));
}

function readerOf(call: string, kit: Kit, { db = 0 }: DataOptions): ValueReader {
  kit.assertRunning();
  kit.clockController.sync();
  const masters = new DataMasters(call, kit.nodes);
  return kit.backend.kind === 'built-in'
    ? new BuiltInValueReader(call, masters, db)
    : new ServerValueReader(call, kit, masters, db);
}

/** A property name from getData() works as a pattern, even if it stands for bytes that are not UTF-8. */
function bytesOf(pattern: Pattern = '*'): ByteString {
  return bytesOfText(typeof pattern === 'string' ? (fromPropertyName(pattern) ?? pattern) : pattern);
}
