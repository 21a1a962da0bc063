/** keys() and getData() on any backend. Loaded at the first use of either. */
import type { Entry } from '../../../../api/data/entry.js';
import { fromEntries } from '../../../../api/data/from-entries.js';
import { bytesOfText, type Text, textOfBytes, textOfName } from '../../../../api/data/text.js';
import type { DataOptions, DataValue } from '../../../../api/types/data.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import type { Kit } from '../../kit.js';
import { Masters } from '../snapshot/masters.js';
import { BuiltInValues } from './built-in-values.js';
import { ServerValues } from './server-values.js';

type Pattern = string | Uint8Array | undefined;

/** Reads the keys that match a pattern, sorted by their bytes. */
interface ValueReader {
  names(pattern: ByteString): ByteString[] | Promise<ByteString[]>;
  entries(pattern: ByteString): Entry[] | Promise<Entry[]>;
}

export async function readKeys(kit: Kit, pattern: Pattern, options: DataOptions): Promise<Text[]> {
  return (await readerOf('keys()', kit, options).names(bytesOf(pattern))).map(textOfBytes);
}

export async function readEntries(kit: Kit, pattern: Pattern, options: DataOptions): Promise<Entry[]> {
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
  kit.pump.sync();
  const masters = new Masters(call, kit.nodes);
  return kit.backend.kind === 'built-in'
    ? new BuiltInValues(call, masters, db)
    : new ServerValues(call, kit, masters, db);
}

/** A property name from getData() works as a pattern, even if it stands for bytes that are not UTF-8. */
function bytesOf(pattern: Pattern = '*'): ByteString {
  return bytesOfText(typeof pattern === 'string' ? (textOfName(pattern) ?? pattern) : pattern);
}
