/** The error NOT_RECOVERED: what a drill has found, and where to look. */

import { inspect } from 'node:util';
import { escapeControlCharacters } from '../base/arguments.js';
import { RedisTestClusterError } from '../base/error.js';
import { abbreviateList, countWithNoun, formatDuration } from '../base/words.js';
import type { Leak } from './growth.js';
import { DRILL_CALL } from './preconditions.js';
import { formatErrorMessage, type Symptom } from './recovery.js';
import { RETRIES, type Storm } from './retry-storm.js';
import type { Use } from './use.js';
import type { BrokenUse } from './uses.js';

/** How many of a script's keys are shown. */
const SHOWN_KEYS = 4;

export interface Finding {
  /** What is wrong. */
  readonly lines: readonly string[];
  /** The names with which `ignore` accepts it; none if nothing does. */
  readonly ignore: readonly string[];
  /** What to change. */
  readonly advice: readonly string[];
  readonly cause?: unknown;
}

const findings = new WeakMap<object, Finding>();

/** The parts of a NOT_RECOVERED or NO_VERDICT error; undefined for any other value. */
export function findingOf(error: unknown): Finding | undefined {
  return findings.get(error as object);
}

/**
 * @param heading what the code has not recovered from, and what has happened.
 * @param ignored the names that `ignore` has already.
 */
export function notRecovered(heading: string, finding: Finding, ignored: readonly string[]): Error {
  const cause = 'cause' in finding ? { cause: finding.cause } : {};
  const start = `${DRILL_CALL}: your code has not recovered from ${heading}`;
  return withFinding(
    (text) => new RedisTestClusterError('NOT_RECOVERED', `${start}\n${text}`, cause),
    finding,
    ignored,
  );
}

/** Creates an error from the text of a finding, which findingOf() then returns. */
export function withFinding(
  create: (text: string) => Error,
  finding: Finding,
  ignored: readonly string[],
): Error {
  const { lines, ignore, advice } = finding;
  const names = [...ignored, ...ignore].map((name) =>
    inspect(name, { breakLength: Number.POSITIVE_INFINITY }),
  );
  const text = [
    ...lines,
    ...(ignore.length > 0 ? [`If that is intended, pass { ignore: [${names.join(', ')}] }.`] : []),
    ...advice,
  ];
  const error = create(text.join('\n'));
  findings.set(error, finding);
  return error;
}

/** @param symptom null if the calls have recovered. */
export function brokenFinding(
  symptom: Symptom | null,
  broken: readonly BrokenUse[],
  advice: readonly string[],
): Finding {
  const uses = `${countWithNoun(broken.length, 'use')} of Redis ${broken.length === 1 ? 'has' : 'have'} not come back:`;
  const list = broken.map(describeBrokenUse);
  if (symptom === null)
    return { lines: [`Calls succeed, but ${uses}`, ...list], ignore: broken.map(({ name }) => name), advice };
  const { description, ...cause } = symptom;
  return {
    lines: [description, ...(broken.length > 0 ? [uses] : []), ...list],
    ignore: [],
    advice,
    ...cause,
  };
}

export function leakFinding(leaks: readonly Leak[]): Finding {
  const list = leaks.map(({ name, use, values }) => {
    const [before, ...after] = values.map((value) => Number(value.toFixed(2)));
    return `  ${name}: ${before}${use === null ? '' : ' for each call'} at first, then ${after.join(', ')}${whereIs(use)}`;
  });
  return {
    lines: ['Calls succeed, but each repetition of the outage has left more behind:', ...list],
    ignore: leaks.map(({ name }) => name),
    advice: [
      'Close a client before you replace it. Start no client, timer or listener anew at each reconnect.',
    ],
  };
}

export function stormFinding({ count, durationMs, error }: Storm): Finding {
  const last = error === null ? 'was an attempt to connect' : `got ${formatErrorMessage(error)}`;
  return {
    lines: [
      'Calls succeed, but your code has retried without a pause:',
      `  ${RETRIES}: ${count} in ${formatDuration(durationMs)}, and the last ${last}`,
    ],
    ignore: [RETRIES],
    advice: ['Wait at least 100 ms before each retry.'],
  };
}

export function describeBrokenUse({ name, error, use }: BrokenUse): string {
  const silence = use?.traits.kind === 'message' ? 'send none' : 'see nothing';
  return `  ${name}: the nodes ${error === null ? silence : `answer ${formatErrorMessage(error)}`}${whereIs(use)}`;
}

/** What helps to find a use in the code, since a script's digest does not. */
function whereIs(use: Use | null): string {
  const { scriptKeys = [], clientNames = [] } = use?.traits ?? {};
  const hints = [
    ...(scriptKeys.length > 1 ? [`keys ${abbreviateList(scriptKeys, SHOWN_KEYS)}`] : []),
    ...(clientNames.length > 0 ? [`connection ${abbreviateList(clientNames)}`] : []),
  ];
  return hints.length === 0 ? '' : escapeControlCharacters(` (${hints.join('; ')})`);
}
