/** A server that is a process on this machine, possibly behind a wrapper that forks it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { readlinkSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { realNowMs } from '../../../runtime/natives.js';
import { WANTS_REAL_SERVER } from '../engine-variable.js';
import type { ServerProgram } from './engine.js';
import { sleepInRealTime, withRealTimeout } from './real-time.js';
import type { ServerDisk } from './server-disk.js';
import type { ServerReaper } from './server-reaper.js';
import { CONFIG_FILE, PID_FILE, type RunnerEvents, type ServerRunner } from './server-runner.js';

/** How long a server that has detached from its wrapper may take to write its pid file, or to exit. */
const DAEMON_MS = 3000;

export class LocalServer implements ServerRunner {
  readonly replyTimeoutMs = 5000;
  readonly startLimitMs = 30_000;
  readonly disk: ServerDisk;
  readonly #engine: ServerProgram;
  readonly #guard: ServerReaper;
  #child: ChildProcess | null = null;
  #exited: Promise<unknown> = Promise.resolve();
  #problem: string | null = null;
  /** The real time at which a wrapper exited successfully before its server was up. */
  #detachedAtMs = Number.POSITIVE_INFINITY;
  #isServing = false;
  #unguard: () => void = () => undefined;

  constructor(disk: ServerDisk, engine: ServerProgram, guard: ServerReaper) {
    this.disk = disk;
    this.#engine = engine;
    this.#guard = guard;
  }

  start(configuration: string, events: RunnerEvents, flags: readonly string[]): Promise<void> {
    const { disk } = this;
    const [program, ...args] = this.#engine.command;
    disk.erase(PID_FILE);
    disk.save(CONFIG_FILE, `pidfile ${PID_FILE}\n${configuration}`);
    this.#problem = null;
    this.#isServing = false;
    this.#detachedAtMs = Number.POSITIVE_INFINITY;
    const child = spawn(program, [...args, join(disk.path, CONFIG_FILE), ...flags], {
      cwd: disk.path,
      env: { ...process.env, ...this.#engine.env, [WANTS_REAL_SERVER]: '1' },
      stdio: ['ignore', 'pipe', 'pipe'],
      // The server gets a process group of its own, so that signals reach whatever a wrapper forks.
      detached: process.platform !== 'win32',
    });
    this.#guard.watch(child);
    child.unref();
    this.#child = child;
    child.once('error', (error) => {
      this.#problem = error.message;
    });
    for (const input of [child.stdout, child.stderr]) {
      (input as unknown as { unref(): void }).unref();
      createInterface({ input }).on('line', (line) => line !== '' && events.onLine(line));
    }
    // Unlike 'exit', 'close' comes after the last log line, and after a server that outlives its wrapper.
    this.#exited = new Promise((resolve) => child.once('close', resolve));
    child.once('close', (code, signal) => {
      if (this.#child !== child) return;
      this.#child = null;
      if (code !== 0) this.#problem ??= `the process exited with ${signal ?? `code ${code}`}`;
      else this.#detachedAtMs = realNowMs();
      if (this.#isServing && this.#serverPid() === null) events.onExit();
    });
    return Promise.resolve();
  }

  onServing(): void {
    this.#isServing = true;
    const pid = this.#serverPid();
    if (pid !== null && pid !== this.#child?.pid) this.#unguard = this.#guard.watchPid(pid);
  }

  get isAlive(): boolean {
    return this.#child !== null;
  }

  problem(): string | null {
    const isGone = realNowMs() > this.#detachedAtMs + DAEMON_MS && this.#serverPid() === null;
    return this.#problem ?? (isGone ? 'the process exited with code 0' : null);
  }

  async end(): Promise<void> {
    this.signal('SIGKILL');
    this.#child = null;
    await withRealTimeout(this.replyTimeoutMs, this.#exited);
    for (const endMs = realNowMs() + DAEMON_MS; this.#serverPid() !== null && realNowMs() < endMs; )
      await sleepInRealTime(10);
    this.#unguard();
  }

  signal(signal: NodeJS.Signals): void {
    const leader = this.#child?.pid;
    for (const pid of [leader && -leader, this.#serverPid()])
      try {
        if (pid != null) process.kill(pid, signal);
      } catch {
        // The process has exited, or the system has no process groups.
        this.#child?.kill(signal);
      }
  }

  /**
   * The server's pid from its pid file, or null. The file may be stale or from another pid namespace, so it
   * counts only if that process works in our directory (Linux).
   */
  #serverPid(): number | null {
    const { disk } = this;
    try {
      const pid = Number(disk.load(PID_FILE).toString());
      return readlinkSync(`/proc/${pid}/cwd`) === realpathSync(disk.path) ? pid : null;
    } catch {
      return null;
    }
  }
}
