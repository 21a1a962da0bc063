/** One line of progress: rewritten in place on a terminal, and repeated now and then in a log. */

import { countWithNoun } from '../../base/words.js';
import { realNowMs } from '../../runtime/natives.js';
import type { ExploreCoverage } from '../types.js';

const QUIET_START_MS = 1000;
const TERMINAL_INTERVAL_MS = 100;
const LOG_INTERVAL_MS = 5000;
const ERASE_LINE = '\r\x1b[K';

interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

export class ProgressLine {
  readonly #output: Output;
  readonly #nowMs: () => number;
  #dueAtMs: number;
  #hasWritten = false;

  /**
   * @param isWanted whether to print progress. If undefined, it is printed on a terminal after one second.
   */
  constructor(isWanted: boolean | undefined, output: Output, nowMs = realNowMs) {
    this.#output = output;
    this.#nowMs = nowMs;
    this.#dueAtMs =
      (isWanted ?? output.isTTY) ? nowMs() + (isWanted ? 0 : QUIET_START_MS) : Number.POSITIVE_INFINITY;
  }

  update(
    run: number,
    { schedules, notRun }: Pick<ExploreCoverage, 'schedules' | 'notRun'>,
    problems: number,
  ): void {
    const state =
      schedules === 0
        ? 'recording'
        : `${schedules - notRun} of ${schedules} schedules, ${countWithNoun(problems, 'possible problem')}`;
    this.show(run, state);
  }

  show(run: number, state: string): void {
    if (this.#nowMs() < this.#dueAtMs) return;
    const { isTTY, columns } = this.#output;
    const line = `explore: run ${run}, ${state}`;
    this.#output.write(isTTY ? `${ERASE_LINE}${line.slice(0, (columns || 80) - 1)}` : `${line}\n`);
    this.#dueAtMs = this.#nowMs() + (isTTY ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS);
    this.#hasWritten = true;
  }

  clear(): void {
    if (this.#hasWritten && this.#output.isTTY) this.#output.write(ERASE_LINE);
  }

  /**
   * Prints the summary if progress was printed before.
   * @param isImportant print it in any case.
   */
  finish(summary: string, isImportant: boolean): void {
    if (this.#hasWritten || isImportant) this.#output.write(`explore: ${summary}\n`);
  }
}
