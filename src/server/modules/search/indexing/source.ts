/** Reads fields from the value of a key: a hash or a JSON document. */
import type { HashValue } from '../../../keyspace/values/hash-value.js';
import type { StoredValue } from '../../../keyspace/values/stored-value.js';
import type { ByteString } from '../../../resp/byte-string.js';
import { parseDouble } from '../../../resp/double.js';
import { JsonError } from '../../json/errors.js';
import { JsonValue } from '../../json/json-value.js';
import { type PathSegment, parsePath } from '../../json/parse-path.js';
import { printJson } from '../../json/print-json.js';
import { select } from '../../json/select.js';
import { isArray, isNumber, isString, type Json } from '../../json/tree.js';
import { throwSearchError, throwUnsupported } from '../errors.js';
import type { SearchValue, ValueWithText } from '../values.js';
import type { IndexSchema } from './schema.js';

export type IndexableValue = HashValue | JsonValue;

const MAX_CACHED_PATHS = 4096;
const paths = new Map<ByteString, readonly PathSegment[] | null>();

/** The value to index; null if the key is missing, or is not of the index's type (hash or JSON). */
export function asIndexableValue(value: StoredValue | undefined, isJson: boolean): IndexableValue | null {
  if (isJson) return value instanceof JsonValue ? value : null;
  return typeof value === 'object' && value.type === 'hash' ? value : null;
}

/** Parses a JSON path; null if it is malformed. */
export function jsonPathOf(path: ByteString): readonly PathSegment[] | null {
  let steps = paths.get(path);
  if (steps !== undefined) return steps;
  try {
    steps = parsePath(path);
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    steps = null;
  }
  if (paths.size === MAX_CACHED_PATHS) paths.clear();
  paths.set(path, steps);
  return steps;
}

/** Whether a JSON path leads to at most one value. The matches of any other path have no defined order. */
export function isSingleValuePath(path: ByteString): boolean {
  return (jsonPathOf(path) ?? []).every(
    (step) =>
      (step.kind === 'names' && step.names.length === 1) ||
      (step.kind === 'indexes' && step.indexes.length === 1),
  );
}

export function matchesOf({ root }: JsonValue, path: ByteString): Json[] {
  const steps = jsonPathOf(path);
  try {
    return steps === null ? [] : select(root, steps).map(({ value }) => value);
  } catch (error) {
    // The path exceeds a limit of the JSON module.
    if (error instanceof JsonError) throwSearchError(error.message);
    throw error;
  }
}

/** The value of a field or JSON path, as RETURN and LOAD give it in dialects 1 and 2. */
export function loadValue(
  source: IndexableValue,
  path: ByteString,
  isNumeric: boolean,
): SearchValue | undefined {
  if (source.type === 'hash') {
    const text = source.get(path);
    return isNumeric && text !== undefined ? (parseDouble(text) ?? text) : text;
  }
  const [first] = path.startsWith('$') ? matchesOf(source, path) : [];
  return first === undefined ? undefined : jsonValueOf(first);
}

/**
 * A JSON path's matches, for RETURN and LOAD in dialect 3. Sorting, grouping and expressions use the first match, or
 * its first element.
 */
export function loadMatches(source: JsonValue, path: ByteString): ValueWithText | undefined {
  const matches = path.startsWith('$') ? matchesOf(source, path) : [];
  const [first] = matches;
  const value = isArray(first) ? first.items[0] : first;
  return value === undefined ? undefined : [jsonValueOf(value), printJson(matches)];
}

/**
 * In dialect 3, a SORTABLE field returns its plain value from the index. Real replies were recorded only for paths with
 * one match, so others are refused.
 */
export function checkDialect3Field({ isJson, fields }: IndexSchema, name: ByteString): void {
  const field = fields.get(name);
  if (isJson && field?.flags.has('SORTABLE') && !isSingleValuePath(field.path))
    throwUnsupported(
      `Loading the SORTABLE field \`${name}\`, whose path can have several matches, in DIALECT 3`,
    );
}

function jsonValueOf(json: Json): SearchValue {
  if (json === null || isString(json)) return json;
  return typeof json === 'boolean' || isNumber(json) ? Number(json) : printJson(json);
}

/** A whole hash, or a whole JSON document as `$`. @param listsMatches puts the document in an array, as dialect 3 does. */
export function loadAll(
  source: IndexableValue,
  listsMatches: boolean,
): Iterable<readonly [ByteString, ByteString]> {
  return source.type === 'hash'
    ? source.entries()
    : [['$', printJson(listsMatches ? [source.root] : source.root)]];
}
