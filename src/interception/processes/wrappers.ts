/**
 * Puts wrapper scripts first on a child's PATH, to intercept calls anywhere in a script or Makefile. The
 * redis-cli wrapper rewrites the address in its arguments, the redis-server wrapper reports its addresses,
 * and under `run` the node wrapper restores the preload. The scripts are in src/shell.
 */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { nodeWrapper } from '../../shell/wrapper-scripts.js';
import type { Variables } from '../addresses/environment.js';
import { IS_IN_YARN_ARCHIVE, PRELOAD_PATH, withPreload } from './preload.js';
import { copyWrapperOutOfArchive } from './unplugged-wrappers.js';

/** The environment variable that tells the wrapper scripts the path of the Node.js executable. */
export const NODE_PATH_VARIABLE = 'REDIS_TEST_CLUSTER_NODE';
/** Where Node.js and a shell look for a program if the environment has no PATH. */
const SPAWN_FOLDERS = ['/usr/bin', '/bin'];
const SHELL_FOLDERS = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];
/**
 * The client programs that have wrappers. Each wrapper has its own folder, so that it can be left off the
 * PATH if the real program is not installed.
 */
const CLIENTS = ['redis-cli', 'valkey-cli', 'redis-benchmark', 'valkey-benchmark'];
const SERVERS = ['redis-server', 'valkey-server', 'redis-sentinel', 'valkey-sentinel'];
const NODE_FOLDER = 'preloaded-node';
const HAS_WRAPPERS = PRELOAD_PATH !== null && process.platform !== 'win32';

export function isWrappedClient(program: string): boolean {
  return HAS_WRAPPERS && CLIENTS.includes(program) && folderOf(program) !== undefined;
}

export function isWrappedServer(program = ''): boolean {
  return HAS_WRAPPERS && SERVERS.includes(program);
}

/**
 * Prepends the wrappers of redis-cli and similar clients to the PATH in `variables`.
 * @param file the child's executable.
 * @returns false if none of those clients is installed.
 */
export function addClientWrappers(variables: Variables, file: string): boolean {
  return wrap(CLIENTS, variables, file);
}

/**
 * Prepends our wrapper scripts for redis-server and similar servers to the PATH in `variables`.
 * @param run the temporary folder of `redis-test-cluster run`. The emulated servers in that folder need no
 * wrapper, because they report their addresses themselves.
 */
export function addServerWrappers(variables: Variables, file: string, run: string | undefined): void {
  wrap(SERVERS, variables, file, run);
}

function wrap(names: readonly string[], variables: Variables, file: string, except?: string): boolean {
  const folders = variables['PATH']?.split(delimiter) ?? foldersWithoutPath(file);
  const searched = folders.filter((folder) => HAS_WRAPPERS && !(except && folder.startsWith(except)));
  const needed = names.filter((name) => searched.some((folder) => existsSync(join(folder, name))));
  if (needed.length === 0) return false;
  variables['PATH'] = [...needed.flatMap((name) => folderOf(name) ?? []), ...folders].join(delimiter);
  variables[NODE_PATH_VARIABLE] = process.execPath;
  return true;
}

/**
 * Writes the wrapper of `node`, which restores the preload in scripts that cannot be rewritten, such as those
 * that make, `node --run` or a native task runner starts.
 * @param run the launcher's temporary folder.
 */
export function writeNodeWrapper(run: string): void {
  const folder = join(run, 'wrappers', NODE_FOLDER);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'node'), nodeWrapper(withPreload({ run })), { mode: 0o755 });
}

/** Prepends the wrapper of `node` to the PATH in `variables`. Returns false if that PATH has no Node.js. */
export function addNodeWrapper(variables: Variables, run: string): boolean {
  const own = join(run, 'wrappers', NODE_FOLDER);
  const folders = variables['PATH']?.split(delimiter).filter((folder) => folder !== own) ?? [];
  const hasNode = HAS_WRAPPERS && folders.some((folder) => existsSync(join(folder, 'node')));
  if (hasNode) variables['PATH'] = [own, ...folders].join(delimiter);
  return hasNode;
}

function folderOf(name: string): string | undefined {
  const entries = dirname(PRELOAD_PATH as string);
  return IS_IN_YARN_ARCHIVE ? copyWrapperOutOfArchive(entries, name) : join(entries, 'wrappers', name);
}

/**
 * Returns the default search folders for a child without a PATH. If Node.js would not find the program, the
 * list is empty, so that the spawn still fails.
 */
function foldersWithoutPath(file: string): string[] {
  const isFound = file.includes('/') || SPAWN_FOLDERS.some((folder) => existsSync(join(folder, file)));
  return isFound ? SHELL_FOLDERS : [];
}

/**
 * Removes the wrapper scripts from an environment, so that a Node.js child sees the PATH that it was given.
 * The child adds them again when it spawns.
 */
export function removeWrappers(variables: Variables): void {
  delete variables[NODE_PATH_VARIABLE];
  const folders = variables['PATH']?.split(delimiter);
  if (folders !== undefined)
    variables['PATH'] = folders.filter((one) => !isWrapperFolder(one)).join(delimiter);
}

/** Returns the PATH with the folders of the wrapper scripts moved to the front. */
export function withWrappersFirst(path: string): string {
  const folders = path.split(delimiter);
  return [...folders.filter(isWrapperFolder), ...folders.filter((one) => !isWrapperFolder(one))].join(
    delimiter,
  );
}

function isWrapperFolder(folder: string): boolean {
  return [...CLIENTS, ...SERVERS, NODE_FOLDER].some((name) => folder.endsWith(`/wrappers/${name}`));
}
