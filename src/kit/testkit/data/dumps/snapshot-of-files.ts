/** The implementation of readSnapshot(). It recognizes each file by its content, whatever its name is. */
import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import { warn } from '../../../../runtime/warning.js';
import { beginsAsRdb } from '../../../../server/rdb/read-rdb.js';
import { checkSnapshot } from '../snapshot/format.js';
import { type InputFile, readInputFiles } from './input-files.js';
import { refuse, Totals } from './limits.js';
import { mergeShards } from './merge-shards.js';
import { RdbContent, refuseAof } from './rdb-content.js';

/** The number of bytes by which the kind of a file is recognized. */
const HEAD_BYTES = 256;

export async function snapshotOfFiles(sources: readonly unknown[]): Promise<ClusterSnapshot> {
  const totals = new Totals();
  const files = await readInputFiles(sources, totals);
  const other = files.find(({ bytes }) => !beginsAsRdb(bytes));
  if (other !== undefined) {
    if (!/^\s*\{/.test(other.bytes.toString('utf8', 0, HEAD_BYTES))) refuseKind(other);
    if (files.length > 1) refuse(`${other.name} is JSON, and only RDB files can be merged. Pass it alone`);
    return parseSnapshot(other);
  }
  const shards = files.map((file) => new RdbContent(file, totals));
  const saved = mergeShards(shards);
  const indexed = shards.find(({ hasRealSearchData }) => hasRealSearchData);
  if (indexed !== undefined)
    warn(
      `readSnapshot(): ${indexed.file.name} comes from a real server with the search module. The snapshot has its keys, but no search indexes. If you use any, run FT.CREATE after restore().`,
    );
  return saved;
}

function parseSnapshot({ name, bytes }: InputFile): ClusterSnapshot {
  let saved: ClusterSnapshot;
  try {
    // Trimming also removes a byte-order mark.
    saved = JSON.parse(bytes.toString().trimStart());
  } catch {
    // The parser's message quotes the file, which may hold passwords.
    return refuse(`${name} is truncated, or is not valid JSON`);
  }
  checkSnapshot(saved, (reason) => refuse(`${name} is not a valid snapshot: ${reason}`));
  return saved;
}

function refuseKind(file: InputFile): never {
  const { name, bytes } = file;
  const head = bytes.toString('latin1', 0, HEAD_BYTES);
  if (head === '') refuse(`${name} is empty`);
  if (/^(?:\*|#TS:)\d+\r\n/.test(head)) refuseAof(file);
  if (head.startsWith('\x1f\x8b'))
    refuse(`${name} is compressed with gzip. Pass gunzipSync(readFileSync(path))`);
  return refuse(`${name} is neither an RDB file nor the JSON of a snapshot`);
}
