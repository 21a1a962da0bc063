/** The control addresses of the clusters that this account runs from the command line, in files that only it can read. */
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isRunning } from './process-tree.js';

export interface RunningCluster {
  readonly pid: number;
  readonly address: string;
  /** Its place among the clusters of one `start`. */
  readonly index: number;
}

const OWNER_ONLY = 0o077;

/** @returns a function that takes it off the list. */
export function registerRunningCluster(address: string, index = 0): () => void {
  const folder = folderOfOwn();
  if (folder === null) return () => undefined;
  const file = join(folder, `${process.pid}${index === 0 ? '' : `-${index}`}.json`);
  rmSync(file, { force: true });
  const running: RunningCluster = { pid: process.pid, address, index };
  try {
    writeFileSync(file, JSON.stringify(running), { mode: 0o600, flag: 'wx' });
  } catch (error) {
    // Another process has just removed the empty folder.
    if (Object(error).code === 'ENOENT') return registerRunningCluster(address, index);
    throw error;
  }
  return () => {
    rmSync(file, { force: true });
    removeIfEmpty(folder);
  };
}

export function runningClusters(): readonly RunningCluster[] {
  const folder = folderOfOwn();
  if (folder === null) return [];
  const found = namesIn(folder).flatMap((name) => {
    const running = read(join(folder, name));
    if (running !== null && isRunning(running.pid)) return [running];
    // Its process was killed.
    rmSync(join(folder, name), { force: true });
    return [];
  });
  removeIfEmpty(folder);
  return found;
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder);
  } catch {
    // It lists other clusters, or is gone.
  }
}

/** Null if it cannot be created or belongs to another account, since all accounts can write to the temporary folder. */
function folderOfOwn(): string | null {
  const uid = process.geteuid?.() ?? -1;
  const folder = join(tmpdir(), `redis-test-cluster-${uid < 0 ? 'running' : uid}`);
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const { uid: owner, mode } = lstatSync(folder);
    if (uid < 0) return folder;
    if (owner !== uid) return null;
    if ((mode & OWNER_ONLY) !== 0) chmodSync(folder, 0o700);
    return lstatSync(folder).isDirectory() ? folder : null;
  } catch (error) {
    // Another process has removed the empty folder between two of these calls.
    const { code, syscall } = Object(error);
    return code === 'ENOENT' && syscall !== 'mkdir' ? folderOfOwn() : null;
  }
}

function read(file: string): RunningCluster | null {
  try {
    const { pid, address, index = 0 } = JSON.parse(readFileSync(file, 'utf8')) as Partial<RunningCluster>;
    return typeof pid === 'number' && typeof address === 'string' ? { pid, address, index } : null;
  } catch {
    return null;
  }
}
