/** Finds the file of a program, and tells whether it is Node.js. */
import { closeSync, openSync, readSync, realpathSync, statSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { nameOfProgram, type ProgramCall } from '../../shell/program-call.js';

export const NODE_PROGRAM_NAME = /^node(js)?[\d.]*$/;
/** Matches a shebang line that replaces or removes NODE_OPTIONS, so that Node.js starts without redirects. */
export const SHEBANG_DROPPING_NODE_OPTIONS =
  /^#!(?!.*\$\{NODE_OPTIONS).*(NODE_OPTIONS\b|\benv +-S *(-i?|--ignore-environment) )/;

/**
 * Returns the script name in a `node --run` command. Node.js spawns that script natively, past our patches.
 */
export function nameOfRunScript({ name, words }: ProgramCall): string | undefined {
  return name === 'node' ? /^--run[= ](\S+)/.exec(words.slice(1, 3).join(' '))?.[1] : undefined;
}

/** Whether a command runs Node.js, or a Node.js script that keeps NODE_OPTIONS. It is false when in doubt. */
export function runsNodeJs(step: ProgramCall): boolean {
  const path = executablePathOf(step);
  if (path === null || nameOfRunScript(step) !== undefined) return false;
  if (NODE_PROGRAM_NAME.test(nameOfProgram(path))) return true;
  const start = readFileStart(path, 256);
  return /^#!.*\bnode\b/.test(start) && !SHEBANG_DROPPING_NODE_OPTIONS.test(start);
}

/** Finds the executable of a command. Symlinks are resolved, because `node` may be a link to Bun or Deno. */
export function executablePathOf({ words: [program = ''], folder, path }: ProgramCall): string | null {
  const list = path ?? process.env['PATH'] ?? '';
  for (const place of /[\\/]/.test(program) ? [''] : list.split(delimiter))
    for (const ending of process.platform === 'win32' ? ['.exe', ''] : [''])
      try {
        return realpathSync.native(resolve(folder, place, program + ending));
      } catch {
        // The program is not in this folder, so the search continues.
      }
  return null;
}

/**
 * Reads the first bytes of a regular file. Returns '' for anything else, because reading a pipe would block.
 */
export function readFileStart(path: string, length: number, encoding: BufferEncoding = 'latin1'): string {
  try {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return '';
    const start = Buffer.alloc(length);
    const file = openSync(path, 'r');
    try {
      // readSync() gets all its arguments, because with graceful-fs, which npm loads, it otherwise reads
      // nothing.
      return start.toString(encoding, 0, readSync(file, start, 0, start.length, 0));
    } finally {
      closeSync(file);
    }
  } catch {
    return '';
  }
}
