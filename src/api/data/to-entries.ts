/** Checks the argument of setData(), and converts it to entries. */
import { types } from 'node:util';
import { describeValue, isPlainObject, throwInvalidArgument } from '../../base/arguments.js';
import { asBuffer } from '../../server/resp/byte-string.js';
import { type FieldValuePair, type StreamItem, WRITABLE_TYPES, type WritableEntry } from './entry.js';
import { fromPropertyName, type StringOrBytes, toPropertyName } from './text.js';

const STRING = 'a string, a finite number or a Buffer';
/** The JSON module's limit. It also ends the walk through a circular document. */
const MAX_JSON_DEPTH = 128;
const LAST_ID_PART = 2n ** 64n - 1n;

/** What is wrong with a value. The caller adds the key's name. */
class BadValue extends Error {}

/**
 * @param data an object with a property for each key, or the entries that another process has sent.
 * @throws RedisTestClusterError INVALID_ARGUMENT, which names the key.
 */
export function toEntries(data: object): WritableEntry[] {
  if (Array.isArray(data)) return Array.from(data, checkedEntry);
  return Object.keys(data).map((name) =>
    forKey(name, (key) => entryOf(key, ...typed((data as Record<string, unknown>)[name]))),
  );
}

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function refuseKey(key: StringOrBytes, problem: string): never {
  return throwInvalidArgument(
    'setData()',
    `key ${describeValue(toPropertyName(key))}: ${problem}. Nothing was written.`,
  );
}

function checkedEntry(entry: unknown): WritableEntry {
  if (!isPlainObject(entry) || !(typeof entry['key'] === 'string' || Buffer.isBuffer(entry['key'])))
    throwInvalidArgument(
      'setData()',
      `data must be an object with a property for each key, or entries of the form { key, type, value }; got an array with ${describeValue(entry)}`,
    );
  const { key: name, type, value, ...rest } = entry;
  return forKey(name as StringOrBytes, (key) => {
    refuseExtra('an entry', rest);
    return entryOf(key, type, value);
  });
}

function forKey(name: StringOrBytes, convert: (key: StringOrBytes) => WritableEntry): WritableEntry {
  try {
    return convert(textOf(name, 'its name'));
  } catch (error) {
    if (error instanceof BadValue) refuseKey(name, error.message);
    throw error;
  }
}

/** Finds the Redis type of a plain value. It avoids instanceof, because Jest's sandbox has its own classes. */
function typed(value: unknown): [type: string, value: unknown] {
  if (isString(value)) return ['string', value];
  if (Array.isArray(value)) return ['list', value];
  if (types.isSet(value)) return ['set', [...value]];
  if (types.isMap(value)) return ['zset', [...value]];
  if (!isPlainObject(value))
    return refuse(
      'the value',
      'a string, a finite number, a Buffer, a plain object, an array, a Set or a Map',
      value,
    );
  const fields = Object.entries(value);
  const [name, inner] = fields[0] ?? [];
  // A hash may have a field with one of the names below, but its value is then a string.
  if (fields.length !== 1 || isString(inner)) return ['hash', fields];
  if (name === '$stream') return ['stream', inner];
  if (name === '$other') return ['other', Object(inner).type];
  if (name !== '$json') return ['hash', fields];
  if (!isPlainObject(inner) || String(Object.keys(inner)) !== 'value')
    throw new BadValue('a JSON document must have the form { $json: { value: document } }');
  return ['json', jsonOf(inner['value'], 0)];
}

function entryOf(key: StringOrBytes, type: unknown, value: unknown): WritableEntry {
  switch (type) {
    case 'string':
      return { key, type, value: textOf(value, 'the value') };
    case 'hash':
      return { key, type, value: fieldsOf(value) };
    case 'list':
    case 'set':
      return { key, type, value: arrayOf(value, 'the value').map((item) => textOf(item, 'each item')) };
    case 'zset':
      return {
        key,
        type,
        value: pairsOf(value).map(([member, score]) => [textOf(member, 'each member'), scoreOf(score)]),
      };
    case 'stream':
      return { key, type, value: streamOf(value) };
    case 'json':
      return {
        key,
        type,
        value: typeof value === 'string' ? value : refuse('the value', 'JSON text', value),
      };
    case 'other':
      throw new BadValue(
        `the type ${describeValue(value)} cannot be written; copy it with snapshot() and restore()`,
      );
    default:
      return refuse('the type', `one of ${WRITABLE_TYPES.join(', ')}`, type);
  }
}

function isString(value: unknown): value is string | number | bigint | ArrayBufferView {
  return (
    typeof value === 'string' ||
    typeof value === 'bigint' ||
    Number.isFinite(value) ||
    ArrayBuffer.isView(value)
  );
}

function textOf(value: unknown, what: string): StringOrBytes {
  if (!isString(value)) return refuse(what, STRING, value);
  if (typeof value === 'object') return asBuffer(value);
  const text = fromPropertyName(String(value));
  if (text === null) throw new BadValue(`${what} must be valid Unicode, but has half of a surrogate pair`);
  return text;
}

/** JSON has no infinite numbers, so HTTP callers send them as strings. */
function scoreOf(score: unknown): number {
  if (typeof score === 'bigint' || score === 'Infinity' || score === '-Infinity') return Number(score);
  return typeof score === 'number' && !Number.isNaN(score) ? score : refuse('each score', 'a number', score);
}

/** Returns a copy, in which the holes of a sparse array are undefined. */
function arrayOf(value: unknown, what: string): unknown[] {
  return Array.isArray(value) ? [...value] : refuse(what, 'an array', value);
}

function pairsOf(value: unknown): [unknown, unknown][] {
  return arrayOf(value, 'the value').map((pair) =>
    Array.isArray(pair) && pair.length === 2 ? [pair[0], pair[1]] : refuse('each item', 'a pair', pair),
  );
}

function fieldsOf(pairs: unknown): FieldValuePair[] {
  return pairsOf(pairs).map(([name, value]) => {
    if (!isString(value)) {
      const advice = '; store nested data with JSON.stringify(), or as { $json: { value } }';
      refuse(
        `the field ${describeValue(name)}`,
        STRING,
        value,
        typeof value === 'object' && value !== null ? advice : '',
      );
    }
    return [textOf(name, "each field's name"), textOf(value, "each field's value")];
  });
}

function streamOf(items: unknown): StreamItem[] {
  let last = 0n;
  let hasGeneratedId = false;
  return arrayOf(items, 'the stream').map((item) => {
    if (!isPlainObject(item)) return refuse('each stream entry', '{ id?, fields }', item);
    const { id, fields: given, ...rest } = item;
    refuseExtra('a stream entry', rest);
    const pairs = isPlainObject(given) ? Object.entries(given) : given;
    if (!Array.isArray(pairs) || pairs.length === 0)
      return refuse('the fields of a stream entry', 'an object with at least one field', given);
    const fields = fieldsOf(pairs);
    const position = id === undefined ? last + 1n : positionOf(id);
    if (position <= last || position >> 64n > LAST_ID_PART || (hasGeneratedId && id !== undefined))
      throw new BadValue(
        `stream ids must be greater than 0-0 and increase, and entries without an id must come last; got ${describeValue(id)}`,
      );
    last = position;
    hasGeneratedId = id === undefined;
    return id === undefined ? { fields } : { id: id as string, fields };
  });
}

/** A number by which stream ids can be compared. */
function positionOf(id: unknown): bigint {
  const [, ms, sequence = '0'] = (typeof id === 'string' && /^(\d{1,20})(?:-(\d{1,20}))?$/.exec(id)) || [];
  if (ms === undefined || BigInt(ms) > LAST_ID_PART || BigInt(sequence) > LAST_ID_PART)
    return refuse('a stream id', "a string such as '1-0'", id);
  return (BigInt(ms) << 64n) + BigInt(sequence);
}

/** Unlike JSON.stringify(), this writes bigints, and refuses what JSON would drop or change. */
function jsonOf(value: unknown, depth: number): string {
  if (value === null || typeof value === 'boolean' || typeof value === 'bigint') return String(value);
  if (typeof value === 'string') return JSON.stringify(value);
  // With an exponent, a large number stays a float, and is not read back as a bigint.
  if (typeof value === 'number' && Number.isFinite(value))
    return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value);
  if (depth > MAX_JSON_DEPTH)
    throw new BadValue(`the JSON document is circular, or nests more than ${MAX_JSON_DEPTH} levels deep`);
  if (Array.isArray(value)) return `[${Array.from(value, (item) => jsonOf(item, depth + 1)).join(',')}]`;
  if (!isPlainObject(value)) return refuse('each part of a JSON document', 'a JSON value', value);
  const members = Object.entries(value).map(
    ([name, item]) => `${JSON.stringify(name)}:${jsonOf(item, depth + 1)}`,
  );
  return `{${members.join(',')}}`;
}

function refuseExtra(what: string, rest: object): void {
  const [name] = Object.keys(rest);
  if (name !== undefined) throw new BadValue(`${what} has the unknown property ${describeValue(name)}`);
}

function refuse(what: string, expected: string, value: unknown, advice = ''): never {
  throw new BadValue(`${what} must be ${expected}, got ${describeValue(value)}${advice}`);
}
