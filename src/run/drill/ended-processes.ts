/** Decides what the end of a process means for an outage's verdict. */

import { CommandLineError } from '../../cli/command-line-error.js';
import type { Application } from './application.js';
import type { ApplicationOutput } from './output.js';
import { describeEnd, type ProcessEnd } from './process-ledger.js';
import type { StartWatcher } from './start-watcher.js';

interface Context {
  readonly application: Application;
  readonly watcher: StartWatcher;
  readonly output: ApplicationOutput;
  /** The values of --ignore. */
  readonly ignored: readonly string[];
  redact(text: string): string;
}

export class EndedProcesses {
  readonly #context: Context;
  /** The names of those that have exited with 0 before the outage. They do so again at a late start. */
  #finished: ProcessEnd['name'][] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  mayEnd({ name, isClean }: ProcessEnd): boolean {
    const { ignored, redact } = this.#context;
    if (name === null) return false;
    return (
      ignored.includes(name) || ignored.includes(redact(name)) || (isClean && this.#finished.includes(name))
    );
  }

  /** @throws CommandLineError if a process has failed before the outage. */
  assertNoneFailed(): void {
    const failed = this.#unexpected.filter(({ isClean }) => !isClean);
    if (failed.length === 0) return;
    throw new CommandLineError(
      `drill: before any outage, the ${describeAll(failed)}. A verdict without it would prove nothing.\nIf it may end, name it with --ignore.`,
    );
  }

  /** Call it when the healthy calls have ended. A worker that dies at every start leaves no difference between the starts. */
  beforeOutage(): void {
    const { application, watcher, output, redact } = this.#context;
    this.assertNoneFailed();
    // This finds a Node.js process that a tool such as concurrently has started.
    if (output.hasUncaughtError && !application.hasHadFailure)
      throw new CommandLineError('drill: before any outage, a process of the application has crashed.');
    const finished = this.#unexpected;
    for (const end of finished) watcher.notice(redact(`Before any outage, the ${describeEnd(end)}.`));
    this.#finished = finished.map(({ name }) => name);
    application.onSteady();
    watcher.noteLastingProcesses();
  }

  /**
   * Words for the processes that have crashed since the outage began, without the article; null if there are none.
   * @param isBroken whether the application has not recovered. If it has, a process may have only finished its work.
   * @param hasErrors whether it has printed errors. That decides for a process whose exit code is unknown.
   */
  crashes(isBroken: boolean, hasErrors: boolean): string | null {
    const { application, watcher } = this.#context;
    const ends = this.#unexpected.filter(({ isClean }) => isBroken || !isClean);
    if (ends.length > 0) return describeAll(ends);
    const others = application.ended.length > 0 ? [] : watcher.ended;
    return others.length > 0 && (isBroken || hasErrors) ? `process ${others.join(' and ')} has ended` : null;
  }

  get #unexpected(): ProcessEnd[] {
    return this.#context.application.ended.filter((end) => !this.mayEnd(end));
  }
}

function describeAll(ends: readonly ProcessEnd[]): string {
  return ends.map(describeEnd).join(', and the ');
}
