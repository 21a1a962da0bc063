/** Kills the servers of a cluster and deletes their directory, even if this process is killed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { tmpdir } from 'node:os';
import { createWritableFolder } from '../../../runtime/temporary-folders.js';

/**
 * The script of the watchdog process. It reads `+pid` and `-pid` until its input closes, which happens
 * however the parent exits, and then kills the remaining processes. It runs in its own session, so that
 * Ctrl-C does not stop it first.
 */
const GUARD = `
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
const servers = new Set();
require('node:readline').createInterface({ input: process.stdin })
  .on('line', (line) => (line > 0 ? servers.add(+line) : servers.delete(-line)))
  .on('close', () => {
    for (const pid of servers) for (const target of [-pid, pid]) try { process.kill(target, 'SIGKILL'); } catch {}
    const remove = (attempts) => require('node:fs').rm(process.argv[1], { recursive: true, force: true }, (error) => {
      if (error && attempts > 0) setTimeout(remove, 100, attempts - 1);
    });
    remove(10);
  });
`;

export class ServerReaper {
  /** The cluster's temporary directory, with one folder for each server. */
  readonly directory: string;
  readonly #guard: ChildProcess;
  readonly #gone: Promise<void>;

  constructor() {
    this.directory = createWritableFolder(tmpdir(), 'redis-test-cluster-');
    this.#guard = spawn(process.execPath, ['-e', GUARD, this.directory], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
      windowsHide: true,
      // The test runner's loaders and debugger options are not for the watchdog process.
      env: { ...process.env, NODE_OPTIONS: '' },
    });
    // An error needs no handling, because a 'close' event follows it.
    this.#guard.on('error', () => undefined);
    this.#guard.unref();
    this.#guard.stdin?.on('error', () => undefined);
    (this.#guard.stdin as unknown as { unref(): void }).unref();
    this.#gone = new Promise((resolve) => {
      this.#guard.once('close', () => resolve());
    });
  }

  watch(server: ChildProcess): void {
    const { pid } = server;
    if (pid !== undefined) server.once('close', this.watchPid(pid));
  }

  /**
   * Registers a process, and the process group that it leads, to be killed at the end.
   * @returns a function to call when the process has exited.
   */
  watchPid(pid: number): () => void {
    this.#guard.stdin?.write(`+${pid}\n`);
    return () => void this.#guard.stdin?.write(`-${pid}\n`);
  }

  /** Resolves when the servers and the directory are gone. */
  async end(): Promise<void> {
    this.#guard.ref();
    this.#guard.stdin?.end();
    await this.#gone;
  }
}
