/**
 * Tracks the processes and threads that this thread starts. Each prevents clock jumps until it has connected
 * to the launcher.
 */
import type { ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import type { Worker } from 'node:worker_threads';
import type { Variables } from '../../interception/addresses/environment.js';
import { isSpawnOptions, spawnEnvironmentOf } from '../../interception/processes/spawn-plan.js';
import { isLoaderThread, keepsProcessAlive, nativeHandleOf } from '../../runtime/internals/handles.js';
import type { Patches } from '../../runtime/patches.js';
import type { Journal } from './journal.js';
import { classifySpawn, ESBUILD_SERVICE, reportSpawnedProgram, type SpawnedProgram } from './programs.js';
import type { StartedChild } from './protocol.js';

export interface ChildTrackerOwner {
  /** Called before a program other than Node.js starts with these environment variables. */
  onOtherProgram(variables: Variables): void;
  /** Runs `wait`, a synchronous spawn that blocks this thread. */
  whileBlocked<Result>(wait: () => Result, isSkippable: boolean): Result;
}

export class ChildTracker {
  readonly #id: string;
  readonly #journal: Journal;
  /**
   * For each child's spawn token, a function that returns whether the child may be working, or null if it
   * ended.
   */
  readonly #alive = new Map<string, () => boolean | null>();
  readonly #processes = new Set<ChildProcess>();
  readonly #loaders: Worker[] = [];
  #count = 0;

  /** Construct it after guardThread(). `id` identifies this thread among all threads of the run. */
  constructor(patches: Patches, journal: Journal, id: string, owner: ChildTrackerOwner) {
    this.#id = id;
    this.#journal = journal;
    const inspect = (options: unknown): SpawnedProgram | null => {
      if (!isSpawnOptions(options)) return null;
      const program = classifySpawn(options);
      if (!program.isNode) owner.onOtherProgram(spawnEnvironmentOf(options));
      return program;
    };

    patches.intercept('child_process.ChildProcess.prototype.spawn', (real, self, args) => {
      const [child, program] = [self as ChildProcess, inspect(args[0])];
      const result = real.apply(self, args);
      if (program === null || child.pid === undefined) return result;
      reportSpawnedProgram(journal, program);
      this.#processes.add(child);
      this.#add({ pid: child.pid, name: program.name, waitsFor: program.waitsFor }, () => {
        if (child.exitCode === null && child.signalCode === null)
          return !ESBUILD_SERVICE.test(program.name) || keepsProcessAlive(nativeHandleOf(child));
        this.#processes.delete(child);
        return null;
      });
      this.#count++;
      return result;
    });

    patches.intercept('spawn_sync.spawn', (real, self, args) => {
      const program = inspect(args[0]);
      const wait = (): unknown => real.apply(self, args);
      // No time is skipped during a spawnSync() with a timeout, because clock jumps cannot move that libuv
      // timer.
      const isSkippable = program !== null && !(Object(args[0]).timeout > 0);
      const token =
        program === null
          ? ''
          : this.#add({ pid: null, name: program.name, waitsFor: program.waitsFor }, () => true);
      try {
        const result = owner.whileBlocked(wait, isSkippable);
        if (program !== null && Object(result).pid > 0) reportSpawnedProgram(journal, program);
        return result;
      } finally {
        this.#alive.delete(token);
        this.#count++;
      }
    });

    subscribe('worker_threads', (message) => {
      const { worker } = message as { readonly worker: Worker };
      if (isLoaderThread(worker)) this.#loaders.push(worker);
      else
        this.#add({ pid: null, name: 'a worker thread', waitsFor: 'any' }, () => worker.threadId > 0 || null);
      this.#count++;
    });
  }

  /** The token that identifies the process or thread that is being started. */
  get token(): string {
    return `${this.#id}.${this.#count}`;
  }

  /** The tokens of the children that are alive and may be working. */
  get tokens(): string[] {
    const tokens: string[] = [];
    for (const [token, isWorking] of this.#alive) {
      const state = isWorking();
      if (state === null) this.#alive.delete(token);
      else if (state) tokens.push(token);
    }
    return tokens;
  }

  /** Whether the module loader thread is handling a request, during which Node.js keeps it ref()ed. */
  get isImporting(): boolean {
    return this.#loaders.some((worker) => worker.threadId > 0 && keepsProcessAlive(nativeHandleOf(worker)));
  }

  endAll(): void {
    for (const child of this.#processes) child.kill();
  }

  /**
   * Registers a child process or thread, and returns its token. The launcher is told at once through the
   * run's shared file, because this thread may exit before the launcher polls it again.
   */
  #add(child: Omit<StartedChild, 'token'>, isWorking: () => boolean | null): string {
    const { token } = this;
    this.#journal.append({ kind: 'child', parent: this.#id, child: { ...child, token } });
    this.#alive.set(token, isWorking);
    return token;
  }
}
