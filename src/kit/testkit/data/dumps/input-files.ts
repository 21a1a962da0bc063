/** Checks the arguments of readSnapshot(), and reads the files that they name. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { show } from '../../../../base/arguments.js';
import { refuse, type Totals } from './limits.js';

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

export const MAKE_DUMP = 'Make an RDB file with redis-cli --rdb dump.rdb';

/** Checks the sizes of all files before it reads the first one. */
export async function readInputFiles(sources: readonly unknown[], totals: Totals): Promise<InputFile[]> {
  if (sources.length === 0) refuse("it needs at least one file, as in readSnapshot('dump.rdb')");
  const readers: (() => Promise<InputFile>)[] = [];
  for (const [index, source] of sources.entries()) {
    const position = `argument ${index + 1}`;
    if (ArrayBuffer.isView(source)) {
      totals.add(position, 'fileBytes', source.byteLength);
      const bytes = Buffer.from(source.buffer, source.byteOffset, source.byteLength);
      readers.push(async () => ({ name: position, bytes }));
      continue;
    }
    for (const path of await filesAt(pathOf(source, position))) {
      const name = `'${path}'`;
      const stats = await stat(path).catch(unreadable(path));
      if (!stats.isFile()) refuse(`${name} is not a regular file. Pass the path of each RDB file`);
      totals.add(name, 'fileBytes', stats.size);
      readers.push(async () => ({ name, bytes: await readFile(path).catch(unreadable(path)) }));
    }
  }
  const files: InputFile[] = [];
  for (const read of readers) files.push(unpacked(await read(), totals));
  return files;
}

/** The paths of a folder's RDB files, or the path itself if it is not a folder. */
async function filesAt(path: string): Promise<string[]> {
  if (!(await stat(path).catch(unreadable(path))).isDirectory()) return [path];
  const names = await readdir(path).catch(unreadable(path));
  if (names.some((name) => PART_OF_AOF.test(name) || AOF_NAMES.includes(name)))
    refuse(
      `'${path}' is not a regular file, but the folder of an append-only file (AOF). Start a server on it. ${MAKE_DUMP}`,
    );
  const dumps = names.filter((name) => RDB_NAME.test(name)).sort();
  if (dumps.length === 0)
    refuse(
      `'${path}' is not a regular file, and has no .rdb or .rdb.gz files. Pass the path of each RDB file, or the folder of each master`,
    );
  return dumps.map((name) => join(path, name));
}

function unreadable(path: string): (error: Error) => never {
  return ({ message }) => refuse(`'${path}' cannot be read: ${message}`);
}

/** Unpacks a gzip file, and counts its unpacked size instead. It stops as soon as that exceeds the limit. */
function unpacked(file: InputFile, totals: Totals): InputFile {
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
    return refuse(`${name} is compressed with gzip, and is truncated or damaged: ${message}. Copy it again`);
  }
  totals.add(name, 'fileBytes', bytes.length - packed.length);
  return { name, bytes };
}

function pathOf(source: unknown, position: string): string {
  // A URL from a test runner's sandbox need not be an instance of this module's class.
  const text: unknown = Object(source).href ?? source;
  if (typeof text !== 'string' || NOT_A_PATH.test(text)) {
    const advice = Array.isArray(source) ? '. Write readSnapshot(...files)' : '';
    refuse(`${position} must be a path, a file URL or a Buffer, got ${show(text)}${advice}`);
  }
  try {
    return text.startsWith('file:') ? fileURLToPath(text) : text;
  } catch (error) {
    return refuse(`${show(text)} cannot be read: ${(error as Error).message}`);
  }
}
