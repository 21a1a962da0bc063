import { expect, it } from 'vitest';
import { progressReporter } from './progress-reporter.js';

it.each([
  [1, 1],
  [3, 3],
  [437, 10],
])('the progress reporter reports %i test files in %i lines', (files, count) => {
  const lines: string[] = [];
  const reporter = progressReporter((line) => lines.push(line));
  reporter.onTestRunStart!(new Array(files));
  for (let file = 0; file < files; file++) reporter.onTestModuleEnd!(null as never);
  expect(lines).toHaveLength(count);
  expect(lines.at(-1)).toBe(` ${files} of ${files} test files have run.\n`);
});
