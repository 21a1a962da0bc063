/** A server that is a process of this machine. */
import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import type { Program } from './engine.js';
import type { ServerPlan } from './machine.js';
import type { Place } from './place.js';
import { unsupported } from './refusals.js';
import type { ServerGuard } from './server-guard.js';
import type { RunnerEvents, ServerRunner } from './server-runner.js';
import { prepareLoading } from './slow-loading.js';

export interface LocalServerOptions extends ServerPlan {
  readonly engine: Program;
  readonly guard: ServerGuard;
}

const CONFIG_FILE = 'server.conf';

export class LocalServer implements ServerRunner {
  readonly patienceMs = Number.POSITIVE_INFINITY;
  readonly #options: LocalServerOptions;
  #child: ChildProcess | null = null;
  #problem: string | null = null;

  constructor(options: LocalServerOptions) {
    this.#options = options;
  }

  get place(): Place {
    return this.#options.place;
  }

  get bus(): Place {
    return this.#options.bus;
  }

  identity(): Uint8Array {
    return this.#options.disk.load('nodes.conf');
  }

  start(events: RunnerEvents, loadingMs: number): Promise<void> {
    const { engine, guard, disk, configuration } = this.#options;
    const [program, ...args] = engine.command;
    disk.save(CONFIG_FILE, prepareLoading(disk, configuration, loadingMs));
    this.#problem = null;
    const child = spawn(program, [...args, join(disk.path, CONFIG_FILE)], {
      cwd: disk.path,
      env: { ...process.env, ...engine.env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    guard.watch(child);
    child.unref();
    this.#child = child;
    child.once('error', (error) => {
      this.#problem = error.message;
    });
    for (const stream of [child.stdout, child.stderr]) {
      (stream as unknown as { unref(): void }).unref();
      stream.on('data', (text: Buffer) => {
        for (const line of text.toString('utf8').split('\n')) if (line !== '') events.onLine(line);
      });
    }
    child.once('exit', (code, signal) => {
      this.#problem ??= `it ended with ${signal ?? code}`;
      if (this.#child !== child) return;
      this.#child = null;
      // It ended by itself, as by SHUTDOWN.
      events.onEnd();
    });
    return Promise.resolve();
  }

  problem(): string | null {
    return this.#problem;
  }

  pause(): void {
    if (process.platform === 'win32')
      throw unsupported('node.pause()', 'Windows has no SIGSTOP, so use node.blackhole()');
    this.#child?.kill('SIGSTOP');
  }

  resume(): void {
    this.#child?.kill('SIGCONT');
  }

  async end(): Promise<void> {
    const child = this.#child;
    this.#child = null;
    if (child === null || child.exitCode !== null || child.signalCode !== null) return;
    child.ref();
    const gone = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await gone;
  }
}
