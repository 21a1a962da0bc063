/**
 * Matches the findings of `run --explore` against the `accept` entries in package.json. They are like the
 * entries of explore(), but have the field `file` instead of `failure`.
 */
import { readFileSync } from 'node:fs';
import * as v from 'valibot';
import { checkFields } from '../../api/check-value.js';
import { list, nonEmpty, oneOf, optional, text, withMetadata } from '../../api/schema.js';
import { type ByteString, fromByteString } from '../../server/resp/byte-string.js';
import { globMatches } from '../../server/structures/glob.js';
import { acceptKeysField, matchesCauseAndCommand, SCRIPT_HASH_DIGITS } from '../accept.js';
import { groupedBy } from '../diagnosis/history.js';
import { commandFamilyOf, stableHash } from '../run/command-facts.js';
import type { Secrets } from '../secrets.js';
import type { StackFrame } from '../stack-frames.js';
import { keyPatternOf } from '../trace.js';
import type { FindingCause, RunFindingPattern } from '../types.js';
import { relativeFileOf } from './senders.js';
import { keyPrefixOf, type WriteSite } from './write-sites.js';

const CAUSES = ['ran-twice', 'retry-saw-own-write', 'lost-result', 'partial-update'] as const;

/**
 * Validates and returns the `accept` entries from package.json.
 * @param options the field `explore` of the options.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function acceptEntriesIn(options: unknown = {}): RunFindingPattern[] {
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
    withMetadata(pattern, { expects: 'an object with a cause, command, script, key, keys, file or place' }),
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
  site: WriteSite,
): boolean {
  const frames = [site.frame, ...site.misreadFrames];
  return accept.some(
    ({ file, place: mark, ...pattern }) =>
      site.writes.every((write) => matchesCauseAndCommand(pattern, cause, write)) &&
      frames.some(
        (frame) =>
          (file === undefined || (frame !== null && globMatches(file, relativeFileOf(frame)))) &&
          (mark === undefined || mark === markOf({ ...site, frame })),
      ),
  );
}

/** The narrowest `accept` entry that matches this finding in every run, also after lines have moved. */
export function acceptEntryFor(cause: FindingCause, site: WriteSite, secrets: Secrets): RunFindingPattern {
  const { frame, writes } = site;
  const [{ name, script }] = writes;
  const key = globOf(
    writes.map(({ keys: [first = ''] }) => first),
    secrets,
  );
  const hasKey = key !== '*';
  const widest = writes.reduce((one, other) => (other.keys.length > one.keys.length ? other : one));
  const families = groupedBy([...new Set(writes.flatMap(({ keys }) => keys))], (one) =>
    keyPrefixOf({ keys: [one] }),
  );
  return {
    cause,
    command: commandFamilyOf(name),
    ...(script !== '' && { script: script.slice(0, SCRIPT_HASH_DIGITS) }),
    ...(hasKey && { key }),
    ...acceptKeysField(
      widest,
      [...families.values()].map((keys) => globOf(keys, secrets)),
    ),
    ...(frame !== null && { file: relativeFileOf(frame).replace(/[*?[\]\\]/g, '\\$&') }),
    ...((frame !== null || !hasKey) && { place: markOf(site) }),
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
function markOf({ frame, writes: [write] }: WriteSite): string {
  return stableHash([write.kind, ...(frame === null ? [keyPrefixOf(write)] : lineOf(frame))]);
}

/** Identifies a source line without its number: by its text, and by how many equal lines precede it. */
function lineOf({ file, line }: StackFrame): string[] {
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
