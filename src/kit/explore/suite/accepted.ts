/**
 * Matches the findings of `run --explore` against the `accept` entries in package.json. They are like the
 * entries of explore(), but have the field `file` instead of `failure`.
 */
import { readFileSync } from 'node:fs';
import * as v from 'valibot';
import { checkFields } from '../../../api/check-value.js';
import { list, nonEmpty, noted, oneOf, optional, text } from '../../../api/schema.js';
import { type ByteString, fromByteString } from '../../../server/resp/byte-string.js';
import { globMatches } from '../../../server/structures/glob.js';
import { keysField, namesBlame, SCRIPT_DIGITS } from '../accept.js';
import { groupedBy } from '../diagnosis/history.js';
import { familyOf, hashOf } from '../run/command-facts.js';
import type { Secrets } from '../secrets.js';
import type { Frame } from '../stack-frames.js';
import { keyPatternOf } from '../trace.js';
import type { FindingCause, RunFindingPattern } from '../types.js';
import { type Place, prefixOf } from './places.js';
import { fileOf } from './senders.js';

const CAUSES = ['ran-twice', 'retry-saw-own-write', 'lost-result', 'partial-update'] as const;

/**
 * Validates and returns the `accept` entries from package.json.
 * @param options the field `explore` of the options.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function acceptedIn(options: unknown = {}): RunFindingPattern[] {
  const cause = oneOf(...CAUSES);
  const field = optional(text());
  const pattern = v.pipe(
    v.strictObject({
      cause: optional(cause),
      command: field,
      script: field,
      key: field,
      keys: optional(nonEmpty(text())),
      file: field,
      place: field,
    }),
    v.check((given) => Object.values(given).some(Boolean)),
  );
  const entry = v.union([
    cause,
    noted(pattern, { expects: 'an object with a cause, command, script, key, keys, file or place' }),
  ]);
  checkFields('redisTestCluster.explore', { accept: optional(list(entry)) }, options);
  const { accept = [] } = options as { readonly accept?: readonly (FindingCause | RunFindingPattern)[] };
  return accept.map((given) => (typeof given === 'string' ? { cause: given } : given));
}

/**
 * Whether an `accept` entry matches this cause at this call site. Its `key` must match every write from
 * there.
 */
export function isAcceptedAt(
  accept: readonly RunFindingPattern[],
  cause: FindingCause,
  place: Place,
): boolean {
  const frames = [place.frame, ...place.misreadFrames];
  return accept.some(
    ({ file, place: mark, ...pattern }) =>
      place.writes.every((write) => namesBlame(pattern, cause, write)) &&
      frames.some(
        (frame) =>
          (file === undefined || (frame !== null && globMatches(file, fileOf(frame)))) &&
          (mark === undefined || mark === markOf({ ...place, frame })),
      ),
  );
}

/** The narrowest `accept` entry that matches this finding in every run, also after lines have moved. */
export function entryFor(cause: FindingCause, place: Place, secrets: Secrets): RunFindingPattern {
  const { frame, writes } = place;
  const [{ name, script }] = writes;
  const key = globOf(
    writes.map(({ keys: [first = ''] }) => first),
    secrets,
  );
  const hasKey = key !== '*';
  const widest = writes.reduce((one, other) => (other.keys.length > one.keys.length ? other : one));
  const families = groupedBy([...new Set(writes.flatMap(({ keys }) => keys))], (one) =>
    prefixOf({ keys: [one] }),
  );
  return {
    cause,
    command: familyOf(name),
    ...(script !== '' && { script: script.slice(0, SCRIPT_DIGITS) }),
    ...(hasKey && { key }),
    ...keysField(
      widest,
      [...families.values()].map((keys) => globOf(keys, secrets)),
    ),
    ...(frame !== null && { file: fileOf(frame).replace(/[*?[\]\\]/g, '\\$&') }),
    ...((frame !== null || !hasKey) && { place: markOf(place) }),
  };
}

/** One glob pattern that matches all these keys. */
function globOf(keys: readonly ByteString[], secrets: Secrets): string {
  // Treat the part of a key after its last colon as a variable id, even if this run has seen only one value.
  const parts = keys.map((key) => fromByteString(keyPatternOf({ keys: [key] })).replace(/(?<=:)[^:]*$/, '#'));
  const start = /^[\w:{}./ @-]*/.exec(parts.reduce(commonStart))?.[0] ?? '';
  const glob = parts.every((part) => part === start) ? start : `${start.replace(/[^:]*$/, '')}*`;
  return glob !== '' && secrets.redact(glob) === glob ? glob : '*';
}

/**
 * Hashes a line of code that sends a write, for the `place` field of an `accept` entry. Unlike the id in a
 * replay string, the hash does not change when the tests reach more or fewer lines.
 */
function markOf({ frame, writes: [write] }: Place): string {
  return hashOf([write.kind, ...(frame === null ? [prefixOf(write)] : lineOf(frame))]);
}

/** Identifies a source line without its number: by its text, and by how many equal lines precede it. */
function lineOf({ file, line }: Frame): string[] {
  try {
    const lines = readFileSync(file, 'latin1')
      .split('\n', line)
      .map((one) => one.trim());
    const own = lines[line - 1];
    if (own !== undefined) return [own, String(lines.filter((one) => one === own).length)];
  } catch {
    // A source map can name a file that was not published.
  }
  return [String(line)];
}

function commonStart(one: string, other: string): string {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length++;
  return one.slice(0, length);
}
