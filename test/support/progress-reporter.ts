/** Prints a line for each tenth of the test files, instead of one for each file. */
import type { Reporter } from 'vitest/node';

const STEPS = 10;

export function progressReporter(write = (text: string): unknown => process.stdout.write(text)): Reporter {
  let total = 0;
  let ended = 0;
  const step = (files: number): number => Math.floor((files * STEPS) / total);
  return {
    onTestRunStart(specifications) {
      total = specifications.length;
      ended = 0;
    },
    onTestModuleEnd() {
      ended++;
      if (step(ended) > step(ended - 1)) write(` ${ended} of ${total} test files have run.\n`);
    },
  };
}
