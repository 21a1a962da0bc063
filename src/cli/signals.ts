/** Passes the signals that this process gets on to the command that it has started, unless they have reached that too. */

import { type ChildProcess, spawn } from 'node:child_process';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { REPORT_SIGNALS } from '../shell/helper-scripts.js';
import type { ExitWatcher } from './exit-watcher.js';
import { signalTree } from './process-tree.js';

/** They would end this process, or start its inspector. What they mean is up to the command, so its descendants do not get them. */
const OTHERS = process.platform === 'win32' ? [] : (['SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const);
/** A CI system may signal the processes of a job one by one, and npx repeats a signal for its child. */
const SAME_MS = 50;
/** The starter often ends by the same signal as the command, which gets this long before it is told again. */
const REPEAT_MS = 10_000;

/** @returns a function that ends this. */
export function forwardSignals(child: ChildProcess, exitWatcher: ExitWatcher): () => void {
  const witness = new Witness();
  const pending = new Set<NodeJS.Signals>();
  let lastMs = Number.NEGATIVE_INFINITY;
  const send = (signal: NodeJS.Signals, toAll: boolean): void => {
    if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
    if (toAll) signalTree(child.pid, signal);
    else child.kill(signal);
  };
  const pass = async (signal: NodeJS.Signals, toAll: boolean): Promise<void> => {
    if (pending.has(signal)) return;
    pending.add(signal);
    // A terminal sends Ctrl-C to the command itself.
    const hasArrived = (await witness.hasGot(signal)) ?? (signal === 'SIGINT' && [0, 1, 2].some(isatty));
    pending.delete(signal);
    if (!hasArrived) send(signal, toAll);
  };
  exitWatcher.onEnding(({ reason }) => {
    if (reason === 'parent' && performance.now() < lastMs + REPEAT_MS) return;
    lastMs = performance.now();
    if (reason === 'parent') send('SIGTERM', true);
    else void pass(reason, true);
  });
  const onOther = (signal: NodeJS.Signals): void => void pass(signal, false);
  for (const signal of OTHERS) process.on(signal, onOther);
  return () => {
    for (const signal of OTHERS) process.off(signal, onOther);
    witness.dismiss();
  };
}

/** A process cannot tell whether a signal was sent to it or to its group. A shell in the same group can, because it gets only the latter. */
class Witness {
  #shell: ChildProcess | null = null;
  /** The signals that the shell has got, and that nobody has asked for yet. */
  readonly #got = new Set<NodeJS.Signals>();
  readonly #onReply: (() => void)[] = [];

  constructor() {
    if (process.platform !== 'win32') this.#start();
  }

  /** @returns null if there is no witness. */
  async hasGot(signal: NodeJS.Signals): Promise<boolean | null> {
    if (this.#shell === null) return null;
    await sleep(SAME_MS);
    if (!this.#got.has(signal) && this.#shell !== null)
      await new Promise<void>((resolve) => {
        this.#onReply.push(resolve);
        this.#shell?.stdin?.write('?\n');
      });
    return this.#got.delete(signal);
  }

  dismiss(): void {
    const shell = this.#shell;
    this.#shell = null;
    shell?.kill('SIGKILL');
  }

  #start(): void {
    // SIGQUIT may leave a core file.
    const shell = spawn('/bin/sh', ['-c', REPORT_SIGNALS], {
      cwd: tmpdir(),
      env: {},
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    const reply = (): void => {
      for (const resolve of this.#onReply.splice(0)) resolve();
    };
    this.#shell = shell.pid === undefined ? null : shell;
    shell.on('error', () => undefined);
    shell.stdin?.on('error', () => undefined);
    shell.stdout?.on('data', (text: Buffer) => {
      for (const signal of String(text).match(/SIG\w+/g) ?? []) this.#got.add(signal as NodeJS.Signals);
      if (text.includes('?')) reply();
    });
    // A signal still ends the shell before it has set its traps.
    shell.once('exit', (_, signal) => {
      if (signal !== null) this.#got.add(signal);
      if (signal !== null && this.#shell === shell) this.#start();
      else this.#shell = null;
      reply();
    });
  }
}
