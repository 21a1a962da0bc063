/**
 * Puts wrappers before the machine's programs on the PATH of a child, which see each call wherever in a script or a Makefile it is.
 * That of redis-cli changes the address in its arguments, that of redis-server reports its addresses, and under `run` that of node puts
 * the preload back. src/shell has their text.
 */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { nodeWrapper } from '../../shell/wrapper-scripts.js';
import type { Variables } from '../addresses/environment.js';
import { IS_ZIPPED, PRELOAD, withPreload } from './preload.js';
import { unplugWrapper } from './unplugged-wrappers.js';

/** The wrappers run this Node.js. */
export const NODE = 'REDIS_TEST_CLUSTER_NODE';
/** Where Node.js and a shell look for a program if the environment has no PATH. */
const SPAWN_FOLDERS = ['/usr/bin', '/bin'];
const SHELL_FOLDERS = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];
/** Each has a folder of its own, so that a program which the machine lacks is not found either. */
const CLIENTS = ['redis-cli', 'valkey-cli', 'redis-benchmark', 'valkey-benchmark'];
const SERVERS = ['redis-server', 'valkey-server', 'redis-sentinel', 'valkey-sentinel'];
const NODE_FOLDER = 'preloaded-node';
const HAS_WRAPPERS = PRELOAD !== null && process.platform !== 'win32';

export function isWrappedClient(program: string): boolean {
  return HAS_WRAPPERS && CLIENTS.includes(program);
}

export function isWrappedServer(program = ''): boolean {
  return HAS_WRAPPERS && SERVERS.includes(program);
}

/** @param file the program of the child. @returns false if the machine has none of these programs. */
export function wrapClients(variables: Variables, file: string): boolean {
  return wrap(CLIENTS, variables, file);
}

/** @param run the launcher's folder, whose stand-ins report their addresses themselves. */
export function wrapServers(variables: Variables, file: string, run: string | undefined): void {
  wrap(SERVERS, variables, file, run);
}

function wrap(names: readonly string[], variables: Variables, file: string, except?: string): boolean {
  const folders = variables['PATH']?.split(delimiter) ?? foldersWithoutPath(file);
  const searched = folders.filter((folder) => HAS_WRAPPERS && !(except && folder.startsWith(except)));
  const needed = names.filter((name) => searched.some((folder) => existsSync(join(folder, name))));
  if (needed.length === 0) return false;
  variables['PATH'] = [...needed.flatMap((name) => folderOf(name) ?? []), ...folders].join(delimiter);
  variables[NODE] = process.execPath;
  return true;
}

/** The guard cannot rewrite a script that make, `node --run` or a native task runner starts. @param run the launcher's folder. */
export function writeNodeWrapper(run: string): void {
  const folder = join(run, 'wrappers', NODE_FOLDER);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'node'), nodeWrapper(withPreload({ run })), { mode: 0o755 });
}

/** @returns false if the PATH has no Node.js. */
export function wrapNode(variables: Variables, run: string): boolean {
  const own = join(run, 'wrappers', NODE_FOLDER);
  const folders = variables['PATH']?.split(delimiter).filter((folder) => folder !== own) ?? [];
  const hasNode = HAS_WRAPPERS && folders.some((folder) => existsSync(join(folder, 'node')));
  if (hasNode) variables['PATH'] = [own, ...folders].join(delimiter);
  return hasNode;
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
export function removeWrappers(variables: Variables): void {
  delete variables[NODE];
  const folders = variables['PATH']?.split(delimiter);
  if (folders !== undefined)
    variables['PATH'] = folders.filter((one) => !isWrapperFolder(one)).join(delimiter);
}

/** The same PATH, with the wrappers before any folder that has been put ahead of them. */
export function withWrappersFirst(path: string): string {
  const folders = path.split(delimiter);
  return [...folders.filter(isWrapperFolder), ...folders.filter((one) => !isWrapperFolder(one))].join(
    delimiter,
  );
}

function isWrapperFolder(folder: string): boolean {
  return [...CLIENTS, ...SERVERS, NODE_FOLDER].some((name) => folder.endsWith(`/wrappers/${name}`));
}
