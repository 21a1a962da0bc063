/** Reads a snapshot that was saved as JSON. */

import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import { decodeText } from '../../../../base/text.js';
import { RdbFormatError } from '../../../../server/rdb/rdb-format-error.js';
import { RdbReader } from '../../../../server/rdb/rdb-reader.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import { toSavedKey } from '../snapshot/assemble.js';
import { checkSnapshot, type SavedKey } from '../snapshot/format.js';
import { heapBytesOfJson } from './heap-estimate.js';
import type { InputFile } from './input-files.js';
import { rejectReadSnapshot, type SizeTotals } from './limits.js';
import type { KeySelection } from './selection.js';

export async function readJsonSnapshot(
  file: InputFile,
  selection: KeySelection,
  totals: SizeTotals,
): Promise<ClusterSnapshot> {
  // A selection does not make the parsing cheaper, so it could not end a warning about it.
  if (totals.isLarge) await totals.checkHeap(file.name, heapBytesOfJson(file.bytes));
  const whole = parse(file);
  const saved = selection.isPartial ? { ...whole, keys: selectedKeys(whole, selection) } : whole;
  for (const key of saved.keys) count(file, key, totals);
  await totals.checkHeap(file.name);
  return saved;
}

function parse({ name, bytes }: InputFile): ClusterSnapshot {
  let saved: ClusterSnapshot;
  try {
    saved = JSON.parse(decodeText(bytes));
  } catch {
    // The parser's message quotes the file, which may hold passwords.
    return rejectReadSnapshot(`${name} is truncated, or is not valid JSON`);
  }
  checkSnapshot(saved, (reason) => rejectReadSnapshot(`${name} is not a valid snapshot: ${reason}`));
  return saved;
}

function selectedKeys({ keys }: ClusterSnapshot, selection: KeySelection): SavedKey[] {
  return keys.flatMap((key) => {
    const [, value, ttlMs, details] = key;
    const [name, db, atMs] = [nameOf(key), details?.db ?? 0, details?.atMs ?? null];
    return selection.takes(db, name)
      ? [toSavedKey({ db: selection.targetOf(db), name, value, ttlMs, atMs })]
      : [];
  });
}

function count({ name }: InputFile, key: SavedKey, totals: SizeTotals): void {
  const reader = new RdbReader(Buffer.from(key[1], 'base64'));
  try {
    // No limit applies to the values of a small JSON file.
    if (totals.isLarge) totals.addKey(name, nameOf(key), reader.byte(), reader);
    else totals.estimateKey(nameOf(key), reader.byte(), reader);
  } catch (error) {
    // restore() names the damaged key, or leaves a value of an unknown type to a real server.
    if (!(error instanceof RdbFormatError)) throw error;
  }
}

function nameOf([base64]: SavedKey): ByteString {
  return Buffer.from(base64, 'base64').toString('latin1');
}
