/** Writes the small scripts that replace redis-server and redis-cli into the launcher's temporary folder. */

import { existsSync, mkdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { threadId } from 'node:worker_threads';
import { PRELOAD_PATH } from '../../../interception/processes/preload.js';
import { switchingWrapper } from '../../../shell/wrapper-scripts.js';

/**
 * The environment variable that names the file which a stand-in server creates once it is ready or has
 * failed.
 */
export const READY_FILE_VARIABLE = 'REDIS_TEST_CLUSTER_READY_FILE';
const IS_WINDOWS = process.platform === 'win32';

export interface ProgramIdentity {
  /** The launcher's temporary folder. */
  readonly folder: string;
  readonly program: string;
  readonly image: string;
  /** Whether the program imitates a build from source, which lacks the modules of `image`. */
  readonly lacksModules?: boolean;
  /** The path of the real lsof, fuser, ss or netstat, if this script only corrects that tool's output. */
  readonly portTool?: string;
}

export function programFolderIn(folder: string): string {
  return join(folder, 'programs');
}

/**
 * Writes the script of a stand-in program, and returns its path.
 * @param place the name of a subfolder of programFolderIn().
 */
export function writeProgram(place: string, identity: ProgramIdentity): string {
  const script = join(programFolderIn(identity.folder), place, identity.program);
  const path = IS_WINDOWS ? `${script}.cmd` : script;
  if (existsSync(path)) return path;
  const code = join(dirname(PRELOAD_PATH as string), 'thread', 'program.cjs');
  // The shebang falls back to env, because on Linux without /proc, process.execPath may be only a name.
  const node = /^\/\S+$/.test(process.execPath) ? process.execPath : '/usr/bin/env node';
  const write = (file: string, text: string): void => {
    // The file is replaced by an atomic rename, because another process may be writing or running it.
    const draft = `${file}.${process.pid}-${threadId}`;
    writeFileSync(draft, text, { mode: 0o755 });
    renameSync(draft, file);
  };
  mkdirSync(dirname(script), { recursive: true });
  write(script, `#!${node}\nrequire(${JSON.stringify(code)}).runProgram(${JSON.stringify(identity)});\n`);
  if (IS_WINDOWS) write(path, `@"${process.execPath}" "${script}" %*\r\n`);
  return path;
}

/** Returns the path of the marker file that exists once the user's command has spawned a stand-in server. */
export function spawnMarkerPath(folder: string): string {
  return join(programFolderIn(folder), 'has-spawned');
}

/**
 * Writes wrappers for lsof, fuser, ss and netstat. Returns their folder, or null if the PATH has none of
 * them.
 */
export function writePortTools(folder: string, list: string): string | null {
  const place = join(programFolderIn(folder), 'first');
  for (const program of IS_WINDOWS ? [] : ['lsof', 'fuser', 'ss', 'netstat']) {
    const portTool = findProgram(program, list, process.cwd());
    if (portTool === null) continue;
    const script = writeProgram('port-tools', { folder, program, image: '', portTool });
    const text = switchingWrapper(spawnMarkerPath(folder), script, portTool);
    mkdirSync(place, { recursive: true });
    writeFileSync(join(place, program), text, { mode: 0o755 });
  }
  return existsSync(place) ? place : null;
}

/** Finds a program in the PATH `list` as a shell would, or returns null. */
export function findProgram(program: string, list: string, folder: string): string | null {
  for (const place of /[\\/]/.test(program) ? [''] : list.split(delimiter))
    for (const ending of IS_WINDOWS ? ['.exe', '.cmd', '.bat', ''] : ['']) {
      const path = resolve(folder, place, program + ending);
      try {
        if (statSync(path, { throwIfNoEntry: false })?.isFile() === true) return path;
      } catch {
        // A PATH entry that is a file or an unreadable folder is skipped.
      }
    }
  return null;
}
