/** The option `accept`: known findings that are listed but do not fail an exploration. */
import * as v from 'valibot';
import { noted, oneOf, optional, text } from '../../api/schema.js';
import { escaped } from '../../base/arguments.js';
import { fromByteString } from '../../server/resp/byte-string.js';
import { globMatches } from '../../server/structures/glob.js';
import { diagnose } from './diagnosis/diagnose.js';
import type { Difference } from './diagnosis/evidence.js';
import { releasedCauseOf } from './diagnosis/released-causes.js';
import { failureIdOf } from './failure-id.js';
import { FAULT_NAMES, kindOf, kindsIn } from './faults.js';
import { messageOf } from './report/error-text.js';
import { familyOf } from './run/command-facts.js';
import type { Secrets } from './secrets.js';
import { type Exchange, keyPatternOf, type Run, type RunFailure } from './trace.js';
import { type AcceptedFinding, FINDING_CAUSES, type FindingPattern } from './types.js';

const SCRIPT_DIGITS = 6;
const LONGEST_KEY = 100;
const LONGEST_ERROR = 60;

export function acceptedFinding() {
  const cause = oneOf(...FINDING_CAUSES);
  const pattern = v.pipe(
    v.strictObject({
      cause: optional(cause),
      fault: optional(oneOf(...FAULT_NAMES)),
      command: optional(text()),
      script: optional(text()),
      key: optional(text()),
      error: optional(text()),
      failure: optional(text()),
    }),
    v.check((given) => Object.values(given).some(Boolean)),
  );
  return v.union([
    cause,
    noted(pattern, { expects: 'an object with a cause, fault, command, script, key, error or failure' }),
  ]);
}

/** @param run one that failed, with at least one fault. */
export function isAccepted(accept: readonly AcceptedFinding[], run: Run): boolean {
  if (accept.length === 0) return false;
  const failure = run.failure as RunFailure;
  const causes = diagnose(run).map(({ cause, subject }) => [cause, subject] as const);
  // An entry without the id of a failure may have been copied from a release that named other causes.
  const isReleased = run.triggered.every(({ fault }) => kindsIn('all').includes(fault.kind));
  const forOldEntries = [...causes.slice(0, 1), ...(isReleased ? [releasedCauseOf(run)] : [])];
  return accept.some((given) => {
    const pattern: FindingPattern = typeof given === 'string' ? { cause: given } : given;
    const { fault, command, script = '', key, error = '' } = pattern;
    return (
      (pattern.failure === undefined || pattern.failure === failureIdOf(failure)) &&
      (fault === undefined || run.triggered.some((one) => one.fault.kind === kindOf(fault))) &&
      messageOf(failure.error).includes(error) &&
      (pattern.failure === undefined ? forOldEntries : causes).some(
        ([cause, subject]) =>
          (pattern.cause ?? cause) === cause &&
          (command === undefined || familyOf(command.toUpperCase()) === familyOf(subject.name)) &&
          subject.script.startsWith(script.toLowerCase()) &&
          (key === undefined || subject.keys.some((one) => globMatches(key, fromByteString(one)))),
      )
    );
  });
}

/** The narrowest pattern that matches this failure and this difference in every run. */
export function patternOf(run: Run, { cause, subject }: Difference, secrets: Secrets): FindingPattern {
  const failure = failureIdOf(run.failure as RunFailure);
  const isPrintable = (value: string): boolean =>
    value !== '' && secrets.redact(value) === value && escaped(value) === value;
  // Ports and ids differ between runs.
  const error = messageOf(run.failure?.error)
    .replace(/[\d\n].*/s, '')
    .slice(0, LONGEST_ERROR);
  if (cause === 'unhandled-error' && isPrintable(error)) return { cause, error, failure };
  const key = keyGlobOf(subject);
  return {
    cause,
    command: familyOf(subject.name),
    ...(subject.script !== '' && { script: subject.script.slice(0, SCRIPT_DIGITS) }),
    ...(key !== '*' && key.length <= LONGEST_KEY && isPrintable(key) && { key }),
    failure,
  };
}

function keyGlobOf(subject: Exchange): string {
  const [key = ''] = subject.keys;
  const isRandom = subject.id !== null && subject.id.signature !== subject.signatures[0];
  const pattern = isRandom ? `${key.slice(0, key.indexOf(':') + 1)}#` : keyPatternOf(subject);
  // The command line separates entries with commas.
  return fromByteString(pattern)
    .replace(/[*?[\]\\',]/g, '?')
    .replace(/#+/g, '*');
}

/** As the user writes it in the options, or after `--accept`. */
export function acceptText(patterns: readonly FindingPattern[], isFlag: boolean): string {
  if (isFlag) {
    const entries = patterns.map(({ cause, command, key, failure }) =>
      [`${cause}@${failure}`, command, key].filter(Boolean).join(':'),
    );
    return `--accept '${[...new Set(entries)].join(',').replaceAll("'", '')}'`;
  }
  const entries = patterns.map((pattern) =>
    Object.entries(pattern)
      .map(([name, value]) => `${name}: '${value.replace(/['\\]/g, '\\$&')}'`)
      .join(', '),
  );
  return `{ accept: [${entries.map((entry) => `{ ${entry} }`).join(', ')}] }`;
}

/** The distinct patterns of a finding. If they are too many to copy, the fields that they share. */
export function merged(patterns: readonly FindingPattern[], most: number): FindingPattern[] {
  const distinct = [...new Map(patterns.map((pattern) => [JSON.stringify(pattern), pattern])).values()];
  if (distinct.length <= most) return distinct;
  const shared = Object.entries(distinct[0] ?? {}).filter(([name, value]) =>
    distinct.every((other) => other[name as keyof FindingPattern] === value),
  );
  return [Object.fromEntries(shared)];
}
