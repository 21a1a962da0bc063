/**
 * Puts a wrapper before the machine's redis-cli, redis-benchmark and their Valkey forms on the PATH of a child. It changes the address
 * in their arguments, wherever in a script or a Makefile they are called. scripts/build/setup-entries.js writes the wrappers,
 * and cli-address.ts answers them.
 */
import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import type { Variables } from '../addresses/environment.js';
import { IS_ZIPPED, PRELOAD } from './preload.js';
import { unplugWrapper } from './unplugged-wrappers.js';

/** The wrappers run this Node.js. */
export const NODE = 'REDIS_TEST_CLUSTER_NODE';
/** Where Node.js and a shell look for a program if the environment has no PATH. */
const SPAWN_FOLDERS = ['/usr/bin', '/bin'];
const SHELL_FOLDERS = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];
/** Each has a folder of its own, so that a program which the machine lacks is not found either. */
const WRAPPERS =
  PRELOAD === null || process.platform === 'win32'
    ? []
    : ['redis-cli', 'valkey-cli', 'redis-benchmark', 'valkey-benchmark'];

export function isWrapped(program: string): boolean {
  return WRAPPERS.includes(program);
}

/** @param file the program of the child. @returns false if the machine has none of the wrapped programs. */
export function addCliWrappers(variables: Variables, file: string): boolean {
  const folders = variables['PATH']?.split(delimiter) ?? foldersWithoutPath(file);
  const needed = WRAPPERS.filter((name) => folders.some((folder) => existsSync(join(folder, name))));
  if (needed.length === 0) return false;
  variables['PATH'] = [...needed.flatMap((name) => folderOf(name) ?? []), ...folders].join(delimiter);
  variables[NODE] = process.execPath;
  return true;
}

function folderOf(name: string): string | undefined {
  const entries = dirname(PRELOAD as string);
  return IS_ZIPPED ? unplugWrapper(entries, name) : join(entries, 'wrappers', name);
}

/** A program that Node.js would not find gets none, so that it still fails to start. */
function foldersWithoutPath(file: string): string[] {
  const isFound = file.includes('/') || SPAWN_FOLDERS.some((folder) => existsSync(join(folder, file)));
  return isFound ? SHELL_FOLDERS : [];
}

/** Under the setup entry, a Node.js process sees its PATH as it was given, and adds the wrappers again for its own children. */
export function removeCliWrappers(variables: Variables): void {
  delete variables[NODE];
  const folders = variables['PATH']?.split(delimiter);
  if (folders !== undefined)
    variables['PATH'] = folders
      .filter((one) => !WRAPPERS.some((name) => one.endsWith(`/wrappers/${name}`)))
      .join(delimiter);
}
