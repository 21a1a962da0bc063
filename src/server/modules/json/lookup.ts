/** What the JSON commands share: finding the document and the matches, reading arguments, and reporting a change. */
// biome-ignore lint/correctness/noNodejsModules: a pure function, without IO
import { isUtf8 } from 'node:buffer';
import type { CommandContext } from '../../commands/context.js';
import type { StoredValue } from '../../keyspace/values/stored-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { wrongArity } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { NO_KEY, NO_PATH, throwJsonError, WRONG_KEY_TYPE } from './errors.js';
import { JsonValue } from './json-value.js';
import { MAX_DOCUMENT_BYTES, REPLY_TOO_LARGE } from './limits.js';
import { isLegacyPath, parsePath } from './parse-path.js';
import { type PathMatch, select, sortInnerFirst } from './select.js';
import { type Json, sizeOf } from './tree.js';

export type Argv = readonly ByteString[];

function asDocument(value: StoredValue | undefined): JsonValue | null {
  if (value === undefined) return null;
  return value instanceof JsonValue ? value : throwJsonError(WRONG_KEY_TYPE);
}

export const documentForRead = (context: CommandContext, key: ByteString): JsonValue | null =>
  asDocument(context.db.lookupRead(key));

export function documentForWrite(context: CommandContext, key: ByteString): JsonValue | null {
  const value = context.db.lookupWrite(key);
  // A key that a module opens for writing counts as modified for WATCH, even if the command fails.
  context.db.signalModified(key, 0);
  return asDocument(value);
}

export function matchesIn(document: JsonValue, path: ByteString): PathMatch[] {
  return select(document.root, parsePath(requireUtf8(path)));
}

export function checkReplySize(values: readonly Json[]): void {
  if (values.reduce<number>((sum, value) => sum + sizeOf(value), 0) > MAX_DOCUMENT_BYTES)
    throwJsonError(REPLY_TOO_LARGE);
}

export function valuesIn(document: JsonValue, path: ByteString): Json[] {
  const values = matchesIn(document, path).map((match) => match.value);
  checkReplySize(values);
  return values;
}

export function firstMatchOrFail(values: readonly Json[]): Json {
  return values.length > 0 ? values[0]! : throwJsonError(NO_PATH);
}

export function requireUtf8(text: ByteString): ByteString {
  return !/[\x80-\xff]/.test(text) || isUtf8(Buffer.from(text, 'latin1'))
    ? text
    : throwJsonError("Couldn't parse as UTF-8 string");
}

export function integerArgument(text: ByteString): number {
  return Number(parseInteger(text) ?? throwJsonError("Couldn't parse as integer"));
}

export function failArity(context: CommandContext): never {
  return throwJsonError(wrongArity(context.command.fullName).text);
}

/** Marks the key as modified, for replication and WATCH, and sends the keyspace notification. */
export function reportChange(context: CommandContext, key: ByteString, event: string): void {
  context.db.signalModified(key);
  context.notify('d', event, key);
}

interface Update<Value extends Json, Result> {
  readonly event: string;
  readonly accepts: (value: Json | undefined) => value is Value;
  /** The error if a legacy path has no match of the accepted type; null if that is not an error. */
  readonly noMatch: string | null;
  /** Returns true for a match that needs no change. */
  readonly skips?: (value: Json) => boolean;
  /** For changes that move elements: inner matches and higher indexes go first. */
  readonly movesElements?: boolean;
  /** Runs before the first change. */
  readonly prepare?: (document: JsonValue, accepted: readonly PathMatch[]) => void;
  /** Changes one match. @returns its result, or undefined if nothing changed. */
  readonly change: (value: Value, match: PathMatch, document: JsonValue) => Result | undefined;
}

/**
 * Changes the matches of the accepted type. @returns a result for each match, null for an unchanged one. With a legacy
 * path and `noMatch`, skipped matches and those of other types are left out.
 */
export function updateMatches<Value extends Json, Result>(
  context: CommandContext,
  key: ByteString,
  path: ByteString,
  { event, accepts, skips, noMatch, movesElements, prepare, change }: Update<Value, Result>,
): (Result | null)[] {
  const document = documentForWrite(context, key) ?? throwJsonError(NO_KEY);
  const matches = matchesIn(document, path);
  const accepted = matches.filter((match) => accepts(match.value) && !skips?.(match.value));
  if (accepted.length === 0 && noMatch !== null && isLegacyPath(path)) throwJsonError(noMatch);
  prepare?.(document, accepted);
  const results = new Map<PathMatch, Result | null>();
  let hasChanged = false;
  try {
    for (const match of movesElements ? sortInnerFirst(accepted) : accepted) {
      const value = document.current(match);
      const result = change(accepts(value) ? value : throwJsonError(NO_PATH), match, document);
      results.set(match, result ?? null);
      hasChanged ||= result !== undefined;
    }
    return isLegacyPath(path) && noMatch !== null
      ? [...results.values()]
      : matches.map((match) => results.get(match) ?? null);
  } finally {
    // As in Redis, an error at a later match leaves the earlier ones changed. Replicas have to get those too.
    if (hasChanged) reportChange(context, key, event);
  }
}

/** The last result for a legacy path, or all results for JSONPath. */
export function resultsForPathSyntax<Result>(path: ByteString, results: Result[]): Result | Result[] {
  return isLegacyPath(path) ? results.at(-1)! : results;
}
