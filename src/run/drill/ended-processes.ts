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
    return name !== null && (this.#isIgnored(name) || (isClean && this.#finished.includes(name)));
  }

  /** @throws CommandLineError if a process has failed before the outage. */
  assertNoneFailed(): void {
    const failed = this.#unexpected.filter(({ isClean }) => !isClean);
    if (failed.length > 0) throw earlyFailureOf(failed);
  }

  /** Call it when the healthy calls have ended. A worker that dies at every start leaves no difference between the starts. */
  beforeOutage(): void {
    const { application, watcher, output, redact } = this.#context;
    this.assertNoneFailed();
    if (output.hasUncaughtError && !application.hasHadFailure) this.#assertCrashesAreHarmless();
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
    const others = application.ended.length > 0 ? [] : watcher.ended.filter((name) => !this.#isIgnored(name));
    if (others.length === 0 || !(isBroken || hasErrors)) return null;
    return `process ${[...new Set(others)].join(' and ')} has ended`;
  }

  /** This finds a Node.js process that a tool such as concurrently has started. */
  #assertCrashesAreHarmless(): void {
    const { crashes } = this.#context.watcher;
    if (crashes.length === 0)
      throw new CommandLineError('drill: before any outage, a process of the application has crashed.');
    const names = crashes.flatMap(({ name, isOwnChild }) =>
      isOwnChild || this.#isIgnored(name) ? [] : name,
    );
    if (names.length > 0)
      throw earlyFailureOf([...new Set(names)].map((name) => ({ name, how: 'has crashed', isClean: false })));
  }

  #isIgnored(name: string): boolean {
    const { ignored, redact } = this.#context;
    return ignored.includes(name) || ignored.includes(redact(name));
  }

  get #unexpected(): ProcessEnd[] {
    return this.#context.application.ended.filter((end) => !this.mayEnd(end));
  }
}

function earlyFailureOf(ends: readonly ProcessEnd[]): Error {
  return new CommandLineError(
    `drill: before any outage, the ${describeAll(ends)}. A verdict without it would prove nothing.\nIf it may end, name it with --ignore.`,
  );
}

function describeAll(ends: readonly ProcessEnd[]): string {
  return ends.map(describeEnd).join(', and the ');
}
