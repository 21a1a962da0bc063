/** Warns of files in a folder that look like packed dumps, but are not read because of their names. */
import { open, stat } from 'node:fs/promises';
import { constants, gunzipSync } from 'node:zlib';
import { escapeControlCharacters } from '../../../../base/arguments.js';
import { warn } from '../../../../runtime/warning.js';

/** The number of bytes by which a file is recognized. They unpack to at most 4 MB. */
const HEAD_BYTES = 4096;
/** Matches the first bytes, in hex, of the formats that are not looked into: zstd, xz, bzip2, lz4 and zip. */
const PACKED = /^(?:28b52ffd|fd377a585a00|425a683[1-9]|04224d18|504b0304)/;
/** Matches the name of a packed file that holds something else, such as redis.log.1.zst. */
const OF_OTHER_KIND = /\.(?:log|txt|conf|acl|aof|json)\b[^\\/]*$/i;
/** Matches the start of an RDB file, or the name of one in a header of a tar archive. */
const HAS_DUMP = /^(?:REDIS\d{4}|VALKEY\d{3})|\.rdb(?:\.gz)?\0/;

export async function warnOfPackedDumps(paths: readonly string[]): Promise<void> {
  for (const path of paths)
    if (await isPackedDump(path).catch(() => false))
      warn(
        `readSnapshot(): '${escapeControlCharacters(path)}' looks like a packed dump, but is not read, because a folder stands only for its .rdb and .rdb.gz files. Replace it with its unpacked .rdb file, or move it out of the folder.`,
      );
}

async function isPackedDump(path: string): Promise<boolean> {
  // Opening a named pipe would wait for a writer.
  if (!(await stat(path)).isFile()) return false;
  const head = await headOf(path);
  const hex = head.toString('hex', 0, 8);
  if (PACKED.test(hex)) return !OF_OTHER_KIND.test(path);
  const content = hex.startsWith('1f8b') ? gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH }) : head;
  const isTar = content.toString('latin1', 257, 262) === 'ustar';
  return (isTar || content !== head) && HAS_DUMP.test(content.toString('latin1'));
}

async function headOf(path: string): Promise<Buffer> {
  const file = await open(path);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}
