/** The findings that package.json accepts. The entries are those of explore(), with a file in place of a failure. */
import { readFileSync } from 'node:fs';
import * as v from 'valibot';
import { checkFields } from '../../../api/check-value.js';
import { list, noted, oneOf, optional, text } from '../../../api/schema.js';
import { fromByteString } from '../../../server/resp/byte-string.js';
import { globMatches } from '../../../server/structures/glob.js';
import { namesBlame, SCRIPT_DIGITS } from '../accept.js';
import { familyOf, hashOf } from '../run/command-facts.js';
import type { Secrets } from '../secrets.js';
import type { Frame } from '../stack-frames.js';
import { keyPatternOf } from '../trace.js';
import type { FindingCause, RunFindingPattern } from '../types.js';
import { type Place, prefixOf } from './places.js';
import { fileOf } from './senders.js';

const CAUSES = ['ran-twice', 'retry-saw-own-write', 'lost-result', 'partial-update'] as const;

/** @param options the field `explore` of the options. @throws RedisTestClusterError INVALID_ARGUMENT */
export function acceptedIn(options: unknown = {}): RunFindingPattern[] {
  const cause = oneOf(...CAUSES);
  const field = optional(text());
  const pattern = v.pipe(
    v.strictObject({
      cause: optional(cause),
      command: field,
      script: field,
      key: field,
      file: field,
      place: field,
    }),
    v.check((given) => Object.values(given).some(Boolean)),
  );
  const entry = v.union([
    cause,
    noted(pattern, { expects: 'an object with a cause, command, script, key, file or place' }),
  ]);
  checkFields('redisTestCluster.explore', { accept: optional(list(entry)) }, options);
  const { accept = [] } = options as { readonly accept?: readonly (FindingCause | RunFindingPattern)[] };
  return accept.map((given) => (typeof given === 'string' ? { cause: given } : given));
}

/** A `key` must match every write of the place. */
export function isAcceptedAt(
  accept: readonly RunFindingPattern[],
  cause: FindingCause,
  place: Place,
): boolean {
  const { frame, writes } = place;
  return accept.some(
    ({ file, place: mark, ...pattern }) =>
      (file === undefined || (frame !== null && globMatches(file, fileOf(frame)))) &&
      writes.every((write) => namesBlame(pattern, cause, write)) &&
      (mark === undefined || mark === markOf(place)),
  );
}

/** The narrowest entry that matches in every run, also after lines have moved. */
export function entryFor(cause: FindingCause, place: Place, secrets: Secrets): RunFindingPattern {
  const { frame, writes } = place;
  const [{ name, script }] = writes;
  // What follows the last colon is often an id, even if this run has seen only one.
  const parts = writes.map((write) => fromByteString(keyPatternOf(write)).replace(/(?<=:)[^:]*$/, '#'));
  const common = parts.reduce(commonStart);
  const start = /^[\w:{}./ @-]*/.exec(common)?.[0] ?? '';
  const key = parts.every((part) => part === start) ? start : `${start.replace(/[^:]*$/, '')}*`;
  const hasKey = key !== '*' && key !== '' && secrets.redact(key) === key;
  return {
    cause,
    command: familyOf(name),
    ...(script !== '' && { script: script.slice(0, SCRIPT_DIGITS) }),
    ...(hasKey && { key }),
    ...(frame !== null && { file: fileOf(frame).replace(/[*?[\]\\]/g, '\\$&') }),
    ...((frame !== null || !hasKey) && { place: markOf(place) }),
  };
}

/** Unlike the id of a replay, it does not depend on which other places the tests reach. */
function markOf({ frame, writes: [write] }: Place): string {
  return hashOf([write.kind, ...(frame === null ? [prefixOf(write)] : lineOf(frame))]);
}

/** The text of the line, and how many equal lines come before it. */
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
