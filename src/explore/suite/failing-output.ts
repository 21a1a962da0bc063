/** Picks the lines that show a failure from the output of any test runner. */
import { stripVTControlCharacters } from 'node:util';
import { escapeControlCharacters } from '../../base/arguments.js';
import { truncateText } from '../run/command-facts.js';
import type { Secrets } from '../secrets.js';
import type { RunOutcome } from './trials.js';

const SHOWN_LINES = 12;
const LINE_LENGTH = 160;
/** Where runners begin the details of a failed test, and failing that, any line that speaks of an error. */
const STARTS = [
  /^\s*(?:not ok \d|● (?!Console)|FAIL .* > |\d+ failing|✖ failing tests|─$)/,
  /error|assert|fail|[✖✘×]/i,
];
/** Output lines to leave out: stack frames, separator lines and passed tests. */
const NOISE = /^\s*(?:at .*\d\)?|(?:[✔✓√]|ok \d+) .*|[^\p{L}\p{N}[\]{}]*)$/u;

/**
 * The exit status of a failed run, and the lines of its output that show the failure.
 * @param passing the outputs of runs that have passed. Their lines say nothing about the failure.
 */
export function failingLines(
  { output, code, hasHung, realMs }: RunOutcome,
  passing: readonly string[],
  secrets: Secrets,
): string[] {
  const usual = new Set(passing.flatMap(linesOf).map(withoutNumbers));
  const lines = linesOf(output).filter((line) => !usual.has(withoutNumbers(line)));
  const start = STARTS.map((pattern) => lines.findIndex((line) => pattern.test(line))).find(
    (index) => index >= 0,
  );
  const shown = lines
    .slice(start ?? 0)
    .filter((line) => !NOISE.test(line))
    .slice(...(start === undefined ? [-SHOWN_LINES] : [0, SHOWN_LINES]));
  const indent = Math.min(...shown.map((line) => line.search(/\S/)));
  return [
    hasHung
      ? `The command did not end within ${Math.round(realMs / 1000)} s.`
      : `The command exited with ${code}.`,
    ...shown.map((line) =>
      escapeControlCharacters(truncateText(secrets.redact(line.slice(indent)), LINE_LENGTH)),
    ),
  ];
}

/** Whether the runner has got as far as the details of a failed test. */
export function showsFailure({ output }: RunOutcome): boolean {
  return linesOf(output).some((line) => STARTS[0]?.test(line) || line.includes('AssertionError'));
}

function linesOf(output: string): string[] {
  return stripVTControlCharacters(output)
    .replaceAll('\t', '  ')
    .split(/[\r\n]+/)
    .map((line) => line.trimEnd());
}

/** Masks the numbers in a line, because durations, dates and ports differ in each run. */
function withoutNumbers(line: string): string {
  return line.replace(/\d[\d.]*(?: ?m?s\b)?/g, '#');
}
