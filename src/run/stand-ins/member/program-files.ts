/** The small scripts that stand for redis-server and redis-cli. They lie in the launcher's folder. */

import { existsSync, mkdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { threadId } from 'node:worker_threads';
import { PRELOAD } from '../../../kit/processes/preload.js';
import { switchingWrapper } from '../../../shell/wrapper-scripts.js';

/** It names a file that a server's script creates when the server is ready, or has failed. */
export const READY_FILE = 'REDIS_TEST_CLUSTER_READY_FILE';
const IS_WINDOWS = process.platform === 'win32';

export interface ProgramIdentity {
  /** That of the launcher. */
  readonly folder: string;
  readonly program: string;
  readonly image: string;
  /** It is a build from source, without the modules of that image. */
  readonly lacksModules?: boolean;
  /** The path of the machine's own program, if this one only corrects what that says about ports. */
  readonly portTool?: string;
}

export function programsIn(folder: string): string {
  return join(folder, 'programs');
}

/** @param place a folder below programsIn(). @returns the path by which it is started. */
export function writeProgram(place: string, identity: ProgramIdentity): string {
  const script = join(programsIn(identity.folder), place, identity.program);
  const path = IS_WINDOWS ? `${script}.cmd` : script;
  if (existsSync(path)) return path;
  const code = join(dirname(PRELOAD as string), 'thread', 'program.cjs');
  // On Linux without /proc, the path is only the name by which Node.js was started.
  const node = /^\/\S+$/.test(process.execPath) ? process.execPath : '/usr/bin/env node';
  const write = (file: string, text: string): void => {
    // Another process may be writing or starting the same file.
    const draft = `${file}.${process.pid}-${threadId}`;
    writeFileSync(draft, text, { mode: 0o755 });
    renameSync(draft, file);
  };
  mkdirSync(dirname(script), { recursive: true });
  write(script, `#!${node}\nrequire(${JSON.stringify(code)}).runProgram(${JSON.stringify(identity)});\n`);
  if (IS_WINDOWS) write(path, `@"${process.execPath}" "${script}" %*\r\n`);
  return path;
}

/** This file exists once the command has spawned a server. */
export function spawnMarkIn(folder: string): string {
  return join(programsIn(folder), 'has-spawned');
}

/** Wraps the programs on the PATH that tell who has a port. @returns the folder of the wrappers; null if there are none. */
export function writePortTools(folder: string, list: string): string | null {
  const place = join(programsIn(folder), 'first');
  for (const program of IS_WINDOWS ? [] : ['lsof', 'fuser', 'ss', 'netstat']) {
    const portTool = findProgram(program, list, process.cwd());
    if (portTool === null) continue;
    const script = writeProgram('port-tools', { folder, program, image: '', portTool });
    const text = switchingWrapper(spawnMarkIn(folder), script, portTool);
    mkdirSync(place, { recursive: true });
    writeFileSync(join(place, program), text, { mode: 0o755 });
  }
  return existsSync(place) ? place : null;
}

/** The file that a shell would start; null if there is none. */
export function findProgram(program: string, list: string, folder: string): string | null {
  for (const place of /[\\/]/.test(program) ? [''] : list.split(delimiter))
    for (const ending of IS_WINDOWS ? ['.exe', '.cmd', '.bat', ''] : ['']) {
      const path = resolve(folder, place, program + ending);
      try {
        if (statSync(path, { throwIfNoEntry: false })?.isFile() === true) return path;
      } catch {
        // The PATH may have a file, or a folder that cannot be read.
      }
    }
  return null;
}
