/** Checks the arguments of readSnapshot(), and reads the files that they name. */
import { readFile, stat } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { show } from '../../../../base/arguments.js';
import { refuse, type Totals } from './limits.js';

export interface InputFile {
  /** The file's name in messages: its quoted path, or its position among the arguments. */
  readonly name: string;
  readonly bytes: Buffer;
}

/** Matches a string that is a file's content or a server's URL, which no message should quote as a path. */
const NOT_A_PATH = /^\s*\{\s*"|\0|^(?!file:)[a-z]{2,}:\/\//;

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
    const path = pathOf(source, position);
    const name = `'${path}'`;
    const onError = ({ message }: Error): never => refuse(`${name} cannot be read: ${message}`);
    const stats = await stat(path).catch(onError);
    if (!stats.isFile()) refuse(`${name} is not a regular file. Pass the path of each RDB file`);
    totals.add(name, 'fileBytes', stats.size);
    readers.push(async () => ({ name, bytes: await readFile(path).catch(onError) }));
  }
  const files: InputFile[] = [];
  for (const read of readers) files.push(await read());
  return files;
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
