/** The option `accept`: known findings that are listed but do not fail an exploration. */
import * as v from 'valibot';
import { nonEmpty, oneOf, optional, text, withMetadata } from '../api/schema.js';
import { escapeControlCharacters } from '../base/arguments.js';
import { type ByteString, fromByteString } from '../server/resp/byte-string.js';
import { globMatches } from '../server/structures/glob.js';
import { clientErrorText } from './diagnosis/client-error.js';
import type { Diagnosis } from './diagnosis/diagnose.js';
import { evidenceOf, type SuspectedCause } from './diagnosis/evidence.js';
import { CommandHistory, commandHistoryOf } from './diagnosis/history.js';
import { likelyCausesOf, suspectedCauseBatches, unexplained } from './diagnosis/suspected-causes.js';
import { failureIdOf, hasGeneratedMessage, legacyFailureId, oldestFailureIds } from './failure-id.js';
import { FAULT_NAMES, faultKindOf } from './faults.js';
import { thrownMessageOf } from './report/error-text.js';
import { commandFamilyOf } from './run/command-facts.js';
import type { Secrets } from './secrets.js';
import { withLegacyFramesOnly } from './stack-frames.js';
import { keyPatternOf, type RunFailure, type RunTrace, type TracedCommand } from './trace.js';
import { type AcceptedFinding, FINDING_CAUSES, type FindingPattern } from './types.js';

export const SCRIPT_HASH_DIGITS = 6;
const LONGEST_KEY = 100;
const LONGEST_ERROR = 60;

type Blame = Pick<SuspectedCause, 'cause' | 'subject'>;

export function acceptedFindingSchema() {
  const cause = oneOf(...FINDING_CAUSES);
  const pattern = v.pipe(
    v.strictObject({
      cause: optional(cause),
      fault: optional(oneOf(...FAULT_NAMES)),
      faults: optional(nonEmpty(oneOf(...FAULT_NAMES))),
      command: optional(text()),
      script: optional(text()),
      key: optional(text()),
      keys: optional(nonEmpty(text())),
      error: optional(text()),
      failure: optional(text()),
    }),
    v.check((given) => Object.values(given).some(Boolean)),
  );
  return v.union([
    cause,
    withMetadata(pattern, {
      expects: 'an object with a cause, fault, faults, command, script, key, keys, error or failure',
    }),
  ]);
}

export function isAccepted(accept: readonly AcceptedFinding[], diagnosis: Diagnosis): boolean {
  const { run } = diagnosis;
  const failure = run.failure as RunFailure;
  const kinds = run.triggered.map(({ fault }) => fault.kind);
  return accept.some((given) => {
    const pattern: FindingPattern = typeof given === 'string' ? { cause: given } : given;
    const { fault, faults, error = '' } = pattern;
    return (
      (fault === undefined || kinds.includes(faultKindOf(fault))) &&
      (faults === undefined || faults.some((one) => faultKindOf(one) === kinds.at(-1))) &&
      thrownMessageOf(failure.error).includes(error) &&
      blamedFor(pattern, diagnosis).some(({ cause, subject }) =>
        matchesCauseAndCommand(pattern, cause, subject),
      )
    );
  });
}

/**
 * Whether the pattern's fields `cause`, `command`, `script`, `key` and `keys` match this cause and command.
 */
export function matchesCauseAndCommand(
  pattern: FindingPattern,
  cause: Blame['cause'],
  subject: Pick<TracedCommand, 'name' | 'script' | 'keys'>,
): boolean {
  const { command, script = '', key, keys } = pattern;
  return (
    (pattern.cause ?? cause) === cause &&
    (command === undefined || commandFamilyOf(command.toUpperCase()) === commandFamilyOf(subject.name)) &&
    subject.script.startsWith(script.toLowerCase()) &&
    (keys === undefined ||
      subject.keys.every((one) => keys.some((glob) => globMatches(glob, fromByteString(one))))) &&
    (key === undefined || subject.keys.some((one) => globMatches(key, fromByteString(one))))
  );
}

/**
 * The causes and commands that an `accept` entry may name to match this diagnosis. A stored entry with a
 * failure id of release 0.3 or 0.10 names what that release reported for the same failure.
 */
function blamedFor({ failure: id, faults }: FindingPattern, { run, causes }: Diagnosis): Blame[] {
  if (id === undefined) return causes.slice(0, 1);
  const failure = run.failure as RunFailure;
  // A replay does not rerun the scenario to test suspected causes. So it cannot tell which of them the
  // original search reported, and the `accept` entry may match any of them.
  const current: Blame[] =
    run.baseline === null ? [...suspectedCauseBatches(evidenceOf(run))].flat() : [...causes];
  // A stored entry can have the cause `unknown` for a program's connection error.
  if (failure.hasExitedEarly && causes[0].cause === 'connection-error')
    current.push(unexplained(evidenceOf(run)));
  const released = faults === undefined && oldestFailureIds(run).includes(id) ? guessesOfRelease3(run) : [];
  if (id !== legacyFailureId(failure)) return [...(id === failureIdOf(failure) ? current : []), ...released];
  // The frames that release 0.10 could not read may also have hidden that a client threw the error.
  const clientText = clientErrorText(failure.error, withLegacyFramesOnly);
  const misread =
    clientText === clientErrorText(failure.error)
      ? []
      : [...suspectedCauseBatches({ ...evidenceOf(run), clientText })];
  return [...current, ...misread.flat(), ...released];
}

/**
 * Converts a run to the form in which releases before 0.4 recorded it. Those releases counted a reply as
 * delivered even if the node died before the end of the pipeline. They also counted a connection as open
 * until its close was noticed.
 */
function asReleased(run: RunTrace): RunTrace {
  return {
    ...run,
    entries: run.entries.map((one) => ('isUnsent' in one ? { ...one, lost: null } : one)),
    connections: run.connections.map(({ closed, ...life }) => ({
      ...life,
      closed: closed && { ...closed, at: closed.noticedAt },
    })),
  };
}

/**
 * Returns the causes that release 0.3 of this package would report for a failed run. That release treated
 * every error as if a Redis client had thrown it.
 */
function guessesOfRelease3(recorded: RunTrace): SuspectedCause[] {
  const run = asReleased(recorded);
  const { error } = run.failure as RunFailure;
  return likelyCausesOf({
    ...evidenceOf(run),
    history: new CommandHistory(run, { asReleased: true }),
    asReleased: true,
    clientText: `${Object(error).name} ${thrownMessageOf(error)}`,
  });
}

/** The narrowest `accept` pattern that matches this failure and this cause in every run. */
export function acceptPatternOf(
  run: RunTrace,
  { cause, subject }: SuspectedCause,
  secrets: Secrets,
): FindingPattern {
  const failure = failureIdOf(run.failure as RunFailure);
  const isPrintable = (value: string): boolean =>
    value !== '' && secrets.redact(value) === value && escapeControlCharacters(value) === value;
  // Cut the message at its first digit, because ports and ids differ between runs.
  const error = thrownMessageOf(run.failure?.error)
    .replace(/[\d\n].*/s, '')
    .slice(0, LONGEST_ERROR);
  const namesError =
    cause === 'unhandled-error' && isPrintable(error) && !hasGeneratedMessage(run.failure?.error);
  const globs = keyGlobsOf(run, subject).map((glob) =>
    glob.length <= LONGEST_KEY && isPrintable(glob) ? glob : '*',
  );
  const [key = '*'] = globs;
  return {
    cause,
    command: commandFamilyOf(subject.name),
    ...(subject.script !== '' && { script: subject.script.slice(0, SCRIPT_HASH_DIGITS) }),
    ...(key !== '*' && { key }),
    ...acceptKeysField(subject, globs),
    ...(namesError && { error }),
    failure,
  };
}

/**
 * The `keys` field of an `accept` pattern, for a transaction or multi-key command, which one key does not
 * identify. A script needs none, because its SHA1 identifies it.
 * @param globs patterns that cover all keys of the command.
 */
export function acceptKeysField(
  { name, script, keys }: Pick<TracedCommand, 'name' | 'script' | 'keys'>,
  globs: readonly string[],
): Pick<FindingPattern, 'keys'> {
  const isNeeded = script === '' && keys.length > (name === 'EXEC' ? 0 : 1);
  return isNeeded && !globs.includes('*') ? { keys: [...new Set(globs)] } : {};
}

/** A glob pattern for each key of the command, with `*` for the parts that can differ between runs. */
function keyGlobsOf(run: RunTrace, { id, signatures, keys }: TracedCommand): string[] {
  const { baseline } = commandHistoryOf(run);
  const usual =
    baseline === null || keys.length < 2 ? null : new Set(baseline.sent.flatMap((one) => one.keys));
  return keys.map((key, index) =>
    globOf(key, index === 0 ? id !== null && id.signature !== signatures[0] : usual?.has(key) === false),
  );
}

function globOf(key: ByteString, isRandom: boolean): string {
  const pattern = isRandom ? `${key.slice(0, key.indexOf(':') + 1)}#` : keyPatternOf({ keys: [key] });
  // Replace commas and bars too, because `--accept` uses them to separate entries and keys.
  return fromByteString(pattern)
    .replace(/[*?[\]\\',|]/g, '?')
    .replace(/#+/g, '*');
}

/** Formats patterns as the user writes them: as the option `accept`, or as the flag `--accept`. */
export function acceptText(patterns: readonly FindingPattern[], isFlag: boolean): string {
  if (isFlag) {
    const entries = patterns.map(({ cause, command, key, keys, failure, faults = [] }) =>
      [
        [`${cause}@${failure}`, ...faults].join('+'),
        ...(keys === undefined ? [command, key] : [`${command ?? ''}+only`, keys.join('|')]),
      ]
        .filter(Boolean)
        .join(':'),
    );
    return `--accept '${[...new Set(entries)].join(',').replaceAll("'", '')}'`;
  }
  const quoted = (value: string): string => `'${value.replace(/['\\]/g, '\\$&')}'`;
  const entries = patterns.map((pattern) =>
    Object.entries<string | readonly string[]>({ ...pattern })
      .map(
        ([name, value]) =>
          `${name}: ${typeof value === 'string' ? quoted(value) : `[${value.map(quoted).join(', ')}]`}`,
      )
      .join(', '),
  );
  return `{ accept: [${entries.map((entry) => `{ ${entry} }`).join(', ')}] }`;
}

/** Removes duplicate patterns. More than `most` are merged into one with the fields that they share. */
export function mergePatterns(patterns: readonly FindingPattern[], most: number): FindingPattern[] {
  const distinct = [...new Map(patterns.map((pattern) => [JSON.stringify(pattern), pattern])).values()];
  if (distinct.length <= most) return distinct;
  const shared = Object.entries(distinct[0] ?? {}).filter(([name, value]) =>
    distinct.every((other) => other[name as keyof FindingPattern] === value),
  );
  const keys = [...new Set(distinct.flatMap((one) => one.keys ?? '*'))];
  return [{ ...Object.fromEntries(shared), ...(!keys.includes('*') && { keys }) }];
}
