/** The user's command as a service, which can be started, stopped with all its processes, and started again. */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isRunning, processesOfService, signalProcess, signalTree } from '../../cli/process-tree.js';
import type { RunArguments } from '../launcher/arguments.js';
import type { LauncherRun } from '../launcher/launcher-run.js';
import type { ApplicationOutput } from './output.js';

/** Real time that the processes get after each signal. */
const GRACE_MS = 2000;
const POLL_MS = 10;
/** How long to wait for the last output after the command exits. A process in the background can keep it open. */
const OUTPUT_GRACE_MS = 200;

export class Application {
  /** Called when the command ends by itself, with words such as "exited with 1". */
  onExit: (how: string) => void = () => undefined;
  readonly #tree: LauncherRun;
  readonly #command: RunArguments['command'];
  readonly #output: ApplicationOutput;
  #child: ChildProcess | null = null;
  #isClosed = false;
  /** The latest start or stop. They follow each other. */
  #change: Promise<unknown> = Promise.resolve();

  constructor(tree: LauncherRun, command: RunArguments['command'], output: ApplicationOutput) {
    this.#tree = tree;
    this.#command = command;
    this.#output = output;
  }

  /** Ends what is left of the last start, and starts the command. */
  start(): Promise<void> {
    return this.#inTurn(async () => {
      await this.#stop();
      if (this.#isClosed) return;
      const child = await this.#tree.startService(this.#command);
      this.#child = child;
      for (const stream of [child.stdout, child.stderr])
        stream?.setEncoding('utf8').on('data', (text: string) => this.#output.add(text));
      child.once('exit', (code, signal) => {
        if (this.#child !== child) return;
        void this.#tree.inRealTime(async () => {
          await Promise.race([once(child, 'close'), sleep(OUTPUT_GRACE_MS)]);
          if (this.#child === child)
            this.onExit(signal === null ? `exited with ${code}` : `was ended by ${signal}`);
        });
      });
    });
  }

  /** Stops the application for good. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#inTurn(() => this.#stop());
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#tree.inRealTime(() => this.#change.then(change));
    this.#change = done.catch(() => undefined);
    return done;
  }

  async #stop(): Promise<void> {
    const pid = this.#child?.pid;
    this.#child = null;
    if (pid === undefined) return;
    if (process.platform === 'win32') signalTree(pid, 'SIGKILL');
    let pids: number[] = [];
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      // Look again, because a supervisor may have replaced a process meanwhile.
      pids = [...new Set([...pids, ...processesOfService(pid, basename(this.#tree.folder))])].filter(
        isRunning,
      );
      for (const one of pids) signalProcess(one, signal);
      const untilMs = performance.now() + GRACE_MS;
      while (pids.some(isRunning) && performance.now() < untilMs) await sleep(POLL_MS);
    }
  }
}
