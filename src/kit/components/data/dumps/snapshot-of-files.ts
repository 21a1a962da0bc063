/** The implementation of readSnapshot(). It recognizes each file by its content, whatever its name is. */
import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import { describeValue } from '../../../../base/arguments.js';
import { decodeText } from '../../../../base/text.js';
import { warn } from '../../../../runtime/warning.js';
import { hasRdbSignature } from '../../../../server/rdb/read-rdb.js';
import { type InputFile, MAKE_DUMP_ADVICE, readInputFiles } from './input-files.js';
import { readJsonSnapshot } from './json-snapshot.js';
import { rejectReadSnapshot, SizeTotals } from './limits.js';
import { mergeShards } from './merge-shards.js';
import { RdbContent, refuseAof } from './rdb-content.js';
import { addFileToTotals } from './rdb-loader.js';
import { type KeySelection, splitSourcesAndOptions } from './selection.js';

/** The number of bytes by which the kind of a file is recognized. */
const HEAD_BYTES = 256;
/** The module types under which the search modules of Redis and Valkey save indexes and dictionaries. */
const SEARCH_TYPES = ['ft_index0', 'scdtype00', 'Vk-Search'];

export async function snapshotOfFiles(args: readonly unknown[]): Promise<ClusterSnapshot> {
  const { sources, selection } = splitSourcesAndOptions(args);
  const totals = new SizeTotals(selection.isPartial);
  const saved = await snapshotOf(await readInputFiles(sources, totals), selection, totals);
  if (selection.isPartial && saved.keys.length === 0) warn(`readSnapshot(): ${selection.explainEmpty()}`);
  return saved;
}

async function snapshotOf(
  files: readonly InputFile[],
  selection: KeySelection,
  totals: SizeTotals,
): Promise<ClusterSnapshot> {
  const other = files.find(({ bytes }) => !hasRdbSignature(bytes));
  if (other !== undefined) {
    if (!/^\s*\{/.test(decodeText(other.bytes.subarray(0, HEAD_BYTES)))) refuseKind(other);
    if (files.length > 1)
      rejectReadSnapshot(`${other.name} is JSON, and only RDB files can be merged. Pass it alone`);
    return await readJsonSnapshot(other, selection, totals);
  }
  for (const file of files) addFileToTotals(file, selection, totals);
  await totals.checkHeap(`the data of ${files[0]?.name}${files.length > 1 ? ' and the other files' : ''}`);
  // Small files are read whatever the heap's size is, so they must not take more of it than they need.
  const keepsDecoded = totals.fitsHeap;
  const shards = files.map((file) => new RdbContent(file, selection, keepsDecoded));
  const saved = mergeShards(shards, keepsDecoded);
  const base = shards.find(({ isAofBase }) => isAofBase);
  if (base !== undefined)
    warn(
      `readSnapshot(): ${base.file.name} is the base of an append-only file (AOF), and lacks all writes since the last rewrite. ${MAKE_DUMP_ADVICE}.`,
    );
  warnOfSkippedModules(shards);
  return saved;
}

function warnOfSkippedModules(shards: readonly RdbContent[]): void {
  const indexed = shards.find(({ skippedTypes }) => skippedTypes.some(isSearchType));
  if (indexed !== undefined)
    warn(
      `readSnapshot(): ${indexed.file.name} comes from a real server with the search module. The snapshot has its keys, but no search indexes. If you use any, run FT.CREATE after restore().`,
    );
  const others = shards.flatMap(({ file, skippedTypes }) =>
    skippedTypes.filter((type) => !isSearchType(type)).map((type) => ({ file, type })),
  );
  if (others[0] !== undefined)
    warn(
      `readSnapshot(): the snapshot has the keys of ${others[0].file.name}, but not the data that modules keep outside of keys (${[...new Set(others.map(({ type }) => describeValue(type)))].join(', ')}). If your tests do not need it, end this warning by saving the snapshot with JSON.stringify(), and reading that file instead.`,
    );
}

function isSearchType(typeName: string): boolean {
  return SEARCH_TYPES.includes(typeName);
}

function refuseKind(file: InputFile): never {
  const { name, bytes } = file;
  const head = bytes.toString('latin1', 0, HEAD_BYTES);
  if (head === '') rejectReadSnapshot(`${name} is empty`);
  if (/^(?:\*|#TS:)\d+\r\n/.test(head)) refuseAof(file);
  return rejectReadSnapshot(`${name} is neither an RDB file nor the JSON of a snapshot`);
}
