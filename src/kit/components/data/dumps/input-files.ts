/** Checks the arguments of readSnapshot(), and reads the files that they name. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { describeValue, escapeControlCharacters } from '../../../../base/arguments.js';
import { warn } from '../../../../runtime/warning.js';
import { rejectReadSnapshot, type SizeTotals } from './limits.js';

export interface InputFile {
  /** The file's name in messages: its quoted path, or its position among the arguments. */
  readonly name: string;
  /** The content, unpacked if the file is compressed with gzip. */
  readonly bytes: Buffer;
}

/** Matches a string that is a file's content or a server's URL, which no message should quote as a path. */
const NOT_A_PATH = /^\s*\{\s*"|\0|^(?!file:)[a-z]{2,}:\/\//;

/** Matches the names in an appendonlydir, such as appendonly.aof.1.base.rdb. */
const PART_OF_AOF = /\.\d+\.(?:base\.rdb|base\.aof|incr\.aof)(?:\.gz)?$/;
/** The default names of an AOF in a data directory. Redis loads it instead of the older RDB file beside it. */
const AOF_NAMES = ['appendonlydir', 'appendonly.aof'];
/** Leaves out hidden files, such as those that macOS adds to an archive. */
const RDB_NAME = /^[^.].*\.rdb(?:\.gz)?$/i;
/** Matches the usual other files of a data directory, such as redis.log.1.gz. */
const NO_DUMP_NAME = /\.(?:log|txt|md|conf|acl|pid|json)\b/i;

export const MAKE_DUMP_ADVICE = 'Make an RDB file with redis-cli --rdb dump.rdb';

/** Checks the sizes of all files before it reads the first one. */
export async function readInputFiles(sources: readonly unknown[], totals: SizeTotals): Promise<InputFile[]> {
  if (sources.length === 0) rejectReadSnapshot("it needs at least one file, as in readSnapshot('dump.rdb')");
  const readers: (() => Promise<InputFile>)[] = [];
  const passedOver = new Set<string>();
  const taken = new Set<string>();
  for (const [index, source] of sources.entries()) {
    const position = `argument ${index + 1}`;
    if (ArrayBuffer.isView(source)) {
      totals.add(position, 'fileBytes', source.byteLength);
      const bytes = Buffer.from(source.buffer, source.byteOffset, source.byteLength);
      readers.push(async () => ({ name: position, bytes }));
      continue;
    }
    const { dumps, others } = await filesAt(pathOf(source, position));
    for (const path of others) passedOver.add(path);
    for (const path of dumps) {
      taken.add(resolve(path));
      const name = `'${path}'`;
      const stats = await stat(path).catch(unreadable(path));
      if (!stats.isFile())
        rejectReadSnapshot(`${name} is not a regular file. Pass the path of each RDB file`);
      totals.add(name, 'fileBytes', stats.size);
      readers.push(async () => ({ name, bytes: await readFile(path).catch(unreadable(path)) }));
    }
  }
  const unread = [...passedOver].filter((path) => !taken.has(resolve(path)));
  if (unread.length > 0)
    warn(
      `readSnapshot(): a folder stands only for its .rdb and .rdb.gz files, so these are not read: ${escapeControlCharacters(unread.map((path) => `'${path}'`).join(', '))}. Replace each packed dump with its .rdb file, and move the rest out of the folder.`,
    );
  const files: InputFile[] = [];
  for (const read of readers) files.push(unpacked(await read(), totals));
  return files;
}

/** The paths of a folder's RDB files and of its other entries, or the path itself if it is not a folder. */
async function filesAt(path: string): Promise<{ dumps: string[]; others: string[] }> {
  if (!(await stat(path).catch(unreadable(path))).isDirectory()) return { dumps: [path], others: [] };
  const names = (await readdir(path).catch(unreadable(path))).sort();
  const dumps = names.filter((name) => RDB_NAME.test(name) && !PART_OF_AOF.test(name));
  if (names.some((name) => PART_OF_AOF.test(name) || AOF_NAMES.includes(name))) {
    const dump = dumps.find((name) => name === 'dump.rdb') ?? dumps[0];
    const instead =
      dump === undefined ? '' : `. Or pass '${join(path, dump)}', which may lack the latest writes`;
    rejectReadSnapshot(
      `'${path}' is not a regular file, but the folder of an append-only file (AOF). Start a server on it. ${MAKE_DUMP_ADVICE}${instead}`,
    );
  }
  if (dumps.length === 0)
    rejectReadSnapshot(
      `'${path}' is not a regular file, and has no .rdb or .rdb.gz files. Pass the path of each RDB file, or the folder of each master`,
    );
  // A file such as shard.rdb.zst is no loss if it has been unpacked to shard.rdb.
  const stems = new Set(dumps.map(stemOf));
  const others = names.filter(
    (name) => !name.startsWith('.') && !NO_DUMP_NAME.test(name) && !stems.has(stemOf(name)),
  );
  return { dumps: dumps.map((name) => join(path, name)), others: others.map((name) => join(path, name)) };
}

/** A file's name without .rdb and the extension of a packer. */
function stemOf(name: string): string {
  return name.replace(/(?:\.rdb)?(?:\.[a-z][a-z\d]{1,3})?$/i, '');
}

function unreadable(path: string): (error: Error) => never {
  return ({ message }) => rejectReadSnapshot(`'${path}' cannot be read: ${message}`);
}

/** Unpacks a gzip file, and counts its unpacked size instead. It stops as soon as that exceeds the limit. */
function unpacked(file: InputFile, totals: SizeTotals): InputFile {
  const { name, bytes: packed } = file;
  if (packed[0] !== 0x1f || packed[1] !== 0x8b) return file;
  let bytes: Buffer;
  try {
    bytes = gunzipSync(packed, {
      maxOutputLength: packed.length + totals.left('fileBytes'),
      chunkSize: 2 ** 20,
    });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'ERR_BUFFER_TOO_LARGE') totals.refuseAbove(name, 'fileBytes');
    return rejectReadSnapshot(
      `${name} is compressed with gzip, and is truncated or damaged: ${message}. Copy it again`,
    );
  }
  totals.add(name, 'fileBytes', bytes.length - packed.length);
  return { name, bytes };
}

function pathOf(source: unknown, position: string): string {
  // A URL from a test runner's sandbox need not be an instance of this module's class.
  const text: unknown = Object(source).href ?? source;
  if (typeof text !== 'string' || NOT_A_PATH.test(text)) {
    const advice = Array.isArray(source) ? '. Write readSnapshot(...files)' : '';
    rejectReadSnapshot(
      `${position} must be a path, a file URL or a Buffer, got ${describeValue(text)}${advice}`,
    );
  }
  try {
    return text.startsWith('file:') ? fileURLToPath(text) : text;
  } catch (error) {
    return rejectReadSnapshot(`${describeValue(text)} cannot be read: ${(error as Error).message}`);
  }
}
