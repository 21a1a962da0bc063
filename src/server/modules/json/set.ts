/** JSON.SET, JSON.MSET and JSON.MERGE. https://redis.io/docs/latest/commands/json.set/ */
import type { CommandContext } from '../../commands/context.js';
import { type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { OK, type Reply } from '../../resp/reply.js';
import { BAD_OBJECT_TYPE, JSON_SYNTAX_ERROR, NOT_AT_ROOT, throwJsonError } from './errors.js';
import { FLOAT_FORMATS, type FloatFormat } from './floats.js';
import { JsonValue } from './json-value.js';
import { type Argv, documentForWrite, failArity, reportChange, requireUtf8 } from './lookup.js';
import { parseJsonDocument } from './parse-json.js';
import { isRoot, type PathSegment, parsePath } from './parse-path.js';
import { isInPackedArray, outermostMatches, type PathMatch, select } from './select.js';
import { clone, isObject, type Json, JsonObject, sizeOf } from './tree.js';

type Condition = 'nx' | 'xx' | null;

type Place = PathMatch & { readonly isNew?: true };

const isStatic = (step: PathSegment): boolean =>
  (step.kind === 'names' && step.names.length === 1) ||
  (step.kind === 'indexes' && step.indexes.length === 1);

/**
 * The locations to write: the path's matches (unless NX) or, if there are none, the member that it would add (unless
 * XX).
 */
function placesFor({ root }: JsonValue, path: ByteString, condition: Condition): Place[] {
  const steps = parsePath(requireUtf8(path));
  const matches = select(root, steps);
  if (condition === 'xx' || (condition === null && matches.length > 0)) return matches;
  if (!steps.every(isStatic)) throwJsonError('Err wrong static path');
  if (matches.length > 0) return [];
  const last = steps.at(-1);
  if (last?.kind !== 'names') return throwJsonError('ERR array index out of range');
  return select(root, steps.slice(0, -1))
    .filter((parent) => isObject(parent.value))
    .map((parent) => ({ value: null, parent, key: last.names[0]!, isNew: true }));
}

function putAll(document: JsonValue, places: readonly PathMatch[], value: Json): void {
  if (places[0]?.parent !== null) document.checkRoom(places, [value]);
  for (const place of outermostMatches(places))
    document.put(place, places.length === 1 ? value : clone(value));
}

function create(context: CommandContext, key: ByteString, path: ByteString, value: Json): void {
  if (!isRoot(path)) throwJsonError(NOT_AT_ROOT);
  context.db.set(key, new JsonValue(value));
}

/** @returns whether anything was set. */
function store(
  context: CommandContext,
  key: ByteString,
  path: ByteString,
  value: Json,
  condition: Condition,
): boolean {
  const document = documentForWrite(context, key);
  if (document === null) {
    if (condition !== 'xx') create(context, key, path, value);
    return condition !== 'xx';
  }
  const places = placesFor(document, path, condition);
  putAll(document, places, value);
  return places.length > 0;
}

function parseOptions(
  context: CommandContext,
  words: Argv,
): { condition: Condition; floatFormat: FloatFormat | null } {
  let condition: Condition = null;
  let floatFormat: FloatFormat | null = null;
  for (let at = 0; at < words.length; at++) {
    const word = toLowerAscii(words[at]!);
    if ((word === 'nx' || word === 'xx') && condition === null) condition = word;
    else if (word === 'fpha' || word === 'format') {
      const name = toLowerAscii(words[++at] ?? failArity(context));
      if (word === 'fpha')
        floatFormat = FLOAT_FORMATS.find((each) => each === name) ?? throwJsonError('ERR invalid FPHA type');
      else if (name !== 'json' && name !== 'string') throwJsonError('ERR wrong format');
    } else throwJsonError(JSON_SYNTAX_ERROR);
  }
  return { condition, floatFormat };
}

export function jsonSet(context: CommandContext, [, key, path, text, ...words]: Argv): Reply {
  const { condition, floatFormat } = parseOptions(context, words);
  documentForWrite(context, key!);
  if (!store(context, key!, path!, parseJsonDocument(requireUtf8(text!), { floatFormat }), condition))
    return null;
  reportChange(context, key!, 'json.set');
  return OK;
}

export function jsonMset(context: CommandContext, argv: Argv): Reply {
  const changes: { key: ByteString; path: ByteString; places: Place[]; value: Json }[] = [];
  let pendingBytes = 0;
  // The triplets of key, path and value are checked first, against the documents as they were before the command.
  for (let at = 1; at < argv.length; at += 3) {
    const [key, path] = [argv[at]!, argv[at + 1] ?? failArity(context)];
    const document = documentForWrite(context, key);
    const places = isRoot(path) ? [] : placesFor(document ?? throwJsonError(NOT_AT_ROOT), path, null);
    const value = parseJsonDocument(requireUtf8(argv[at + 2] ?? failArity(context)));
    pendingBytes += isRoot(path) ? sizeOf(value) : document!.checkRoom(places, [value], 0, pendingBytes);
    changes.push({ key, path, places, value });
  }
  for (const { key, path, places, value } of changes) {
    if (isRoot(path)) store(context, key, path, value, null);
    else {
      const document = documentForWrite(context, key)!;
      // An earlier triplet of this JSON.MSET may have removed a match, or added the same member.
      const targets = outermostMatches(places);
      const remaining = targets.filter(
        (place) => (document.current(place) === undefined) === (place.isNew ?? false),
      );
      const count = remaining.filter((place) => document.put(place, clone(value))).length;
      if (count === 0) continue;
      // Redis sends no keyspace notification unless every match was set.
      if (count < targets.length) {
        context.db.signalModified(key);
        continue;
      }
    }
    reportChange(context, key, 'json.mset');
  }
  return OK;
}

/** Applies a JSON merge patch (RFC 7396). An object is changed in place. */
function merged(target: Json | undefined, patch: Json): Json {
  if (!isObject(patch)) return clone(patch);
  const object = isObject(target) ? target : new JsonObject();
  for (const [index, name] of patch.names.entries()) {
    const value = patch.items[index]!;
    if (value === null) object.delete(name);
    else object.set(name, merged(object.get(name), value));
  }
  return object;
}

export function jsonMerge(context: CommandContext, [, key, path, text, ...words]: Argv): Reply {
  if (words.length > 0 && (words.length !== 2 || toLowerAscii(words[0]!) !== 'format'))
    throwJsonError(JSON_SYNTAX_ERROR);
  parseOptions(context, words);
  const document = documentForWrite(context, key!);
  const patch = parseJsonDocument(requireUtf8(text!));
  if (document === null) create(context, key!, path!, patch);
  else {
    const places = placesFor(document, path!, null);
    if (places.length === 0) return null;
    document.checkRoom(places, [patch]);
    if (outermostMatches(places).some(isInPackedArray)) throwJsonError(BAD_OBJECT_TYPE);
    for (const place of places) {
      const target = document.current(place);
      if (target !== undefined) document.put(place, merged(target, patch));
      else if (place.isNew) document.put(place, patch);
    }
  }
  reportChange(context, key!, 'json.merge');
  return OK;
}
