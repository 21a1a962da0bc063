/** The package's folders in the temporary folder. Each names its process, so that a later run can remove what Ctrl-C has left. */
import { closeSync, mkdtempSync, openSync, readdirSync, readlinkSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join, relative, sep } from 'node:path';
import { RedisTestClusterError } from '../base/error.js';
import { realWriteSync, withRealFiles } from './real-files.js';

/** A folder counts as full without room for this much, which is more than the first entries of a journal. */
const NEEDED_BYTES = 65_536;
const OWNED_FOLDER = /^redis-test-cluster-of-(\d+)-(\d*)-\w{6}$/;

/** They are saved by value, because a test may stub them. */
const [listFolder, readLink] = [readdirSync, readlinkSync];

let hasRemoved = false;

/**
 * Creates a folder that is removed by the first run after the end of this process, if nothing else removes it.
 * @throws RedisTestClusterError START_FAILED
 */
export function createTemporaryFolder(): string {
  removeLeftFolders();
  return createWritableFolder(tmpdir(), `redis-test-cluster-of-${process.pid}-${pidNamespace()}-`);
}

/** @throws RedisTestClusterError START_FAILED if `parent` is full, missing or read-only. */
export function createWritableFolder(parent: string, prefix: string): string {
  return withRealFiles(() => {
    let folder: string | undefined;
    try {
      folder = mkdtempSync(join(parent, prefix));
      assertRoom(join(folder, 'room'));
      return folder;
    } catch (cause) {
      if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
      throw notWritable(parent, cause);
    }
  });
}

function notWritable(parent: string, cause: unknown): RedisTestClusterError {
  return new RedisTestClusterError('START_FAILED', describeUnwritable(cause, parent), { cause });
}

function assertRoom(path: string): void {
  const file = openSync(path, 'w');
  try {
    for (let left = NEEDED_BYTES; left > 0; ) left -= realWriteSync(file, Buffer.alloc(left));
  } finally {
    closeSync(file);
    rmSync(path);
  }
}

export function describeUnwritable(error: unknown, parent = tmpdir()): string {
  return `The temporary folder ${parent} cannot be written (${Object(error).code}). Free some space there, or set TMPDIR to another folder.`;
}

/** Removes the folders of processes that have ended. Only the first call does anything. */
export function removeLeftFolders(): void {
  if (hasRemoved) return;
  hasRemoved = true;
  const own = pidNamespace();
  for (const name of orUndefined(() => listFolder(tmpdir())) ?? []) {
    const [, pid, namespace] = OWNED_FOLDER.exec(name) ?? [];
    if (namespace === own && hasEnded(Number(pid)))
      orUndefined(() => rmSync(join(tmpdir(), name), { recursive: true, force: true }));
  }
}

/** Whether a path is in node_modules or in the temporary folder. A project may itself be in either, and is not disposable. */
export function isDisposable(path: string): boolean {
  const project = orUndefined(() => process.cwd()) ?? sep;
  if (relative(project, path).split(sep).includes('node_modules')) return true;
  // On macOS, the temporary folder is behind a link.
  const folders = [tmpdir(), orUndefined(() => realpathSync(tmpdir())) ?? tmpdir()];
  const [ofPath, ofProject] = [path, project].map((one) =>
    folders.map((folder) => firstStep(folder, one)).find((name) => name !== null),
  );
  return ofPath !== undefined && ofPath !== ofProject && ofProject !== '';
}

/** The entry of `folder` that has `path` in it; '' for the folder itself, and null for a path outside it. */
function firstStep(folder: string, path: string): string | null {
  const steps = relative(folder, path);
  const [first = ''] = steps.split(sep);
  return first === '..' || isAbsolute(steps) ? null : first;
}

/** Containers can share a temporary folder, and do not see each other's processes. It is '' except on Linux. */
function pidNamespace(): string {
  return orUndefined(() => readLink('/proc/self/ns/pid').replace(/\D/g, '')) ?? '';
}

function hasEnded(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return Object(error).code === 'ESRCH';
  }
}

function orUndefined<Result>(useFiles: () => Result): Result | undefined {
  try {
    return withRealFiles(useFiles);
  } catch {
    return undefined;
  }
}
