/** Values as JSON: what JSON lacks is an object with one name that begins with `$`. */
import { types } from 'node:util';
import { assertNesting } from '../base/arguments.js';
import { RedisTestClusterError } from '../base/error.js';
import { asBuffer } from '../server/resp/byte-string.js';

/** Replaces an object that exists in only one process with a reference to it. Returns undefined for any other object. */
export type ReferenceEncoder = (value: object) => unknown;
export type ReferenceDecoder = (tag: string, value: unknown) => unknown;

/**
 * @param call appears in the error.
 * @throws RedisTestClusterError NOT_SERIALIZABLE for a function; INVALID_ARGUMENT for a value that contains itself.
 */
export function toJson(
  call: string,
  value: unknown,
  special: ReferenceEncoder,
  path = '',
  depth = 0,
): unknown {
  switch (typeof value) {
    case 'string':
    case 'boolean':
    case 'undefined':
      return value;
    case 'number':
      return Number.isFinite(value) ? value : { $number: String(value) };
    case 'bigint':
      return { $bigint: String(value) };
    case 'object':
      return value === null ? null : objectToJson(call, value, special, path, depth);
    default:
      throw new RedisTestClusterError(
        'NOT_SERIALIZABLE',
        `${call}: ${path === '' ? 'it' : path} is a ${typeof value}, which cannot be sent to another process; use plain values, or make the call in the process that started the cluster`,
      );
  }
}

function objectToJson(
  call: string,
  value: object,
  special: ReferenceEncoder,
  path: string,
  depth: number,
): unknown {
  assertNesting(call, depth);
  const known = special(value);
  if (known !== undefined) return known;
  const inner = (item: unknown, name: string | number): unknown =>
    toJson(call, item, special, path === '' ? String(name) : `${path}.${name}`, depth + 1);
  if (Array.isArray(value)) return value.map((item, index) => inner(item, index) ?? null);
  // Not instanceof, because they may come from another realm, as in Jest.
  if (ArrayBuffer.isView(value)) return { $bytes: asBuffer(value).toString('base64') };
  if (types.isRegExp(value)) return { $regexp: [value.source, value.flags] };
  if (types.isDate(value)) return { $date: value.getTime() };
  if (types.isMap(value))
    return { $map: [...value].map(([key, item], index) => [inner(key, index), inner(item, index)]) };
  if (types.isSet(value)) return [...value].map((item, index) => inner(item, index));
  const entries = Object.entries(value).map(([name, item]) => [name, inner(item, name)] as const);
  const [first] = entries;
  // A name that a client chose, such as that of a command: it must not be taken for a tag.
  if (entries.length === 1 && first?.[0].startsWith('$') === true) return { $object: entries };
  return Object.fromEntries(entries);
}

/** The inverse of toJson(). @throws RedisTestClusterError INVALID_ARGUMENT for an unknown `$` name. */
export function fromJson(value: unknown, special: ReferenceDecoder): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => fromJson(item, special));
  const [tag, ...others] = Object.keys(value);
  if (tag?.startsWith('$') === true && others.length === 0) {
    try {
      return fromTag(tag, (value as Readonly<Record<string, unknown>>)[tag], special);
    } catch (cause) {
      throw cause instanceof RedisTestClusterError
        ? cause
        : new RedisTestClusterError('INVALID_ARGUMENT', `invalid ${tag}: ${(cause as Error).message}`, {
            cause,
          });
    }
  }
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, fromJson(item, special)]));
}

function fromTag(tag: string, value: unknown, special: ReferenceDecoder): unknown {
  switch (tag) {
    case '$number':
      return Number(value);
    case '$bigint':
      return BigInt(value as string);
    case '$bytes':
      // Node.js would skip invalid characters.
      if (typeof value !== 'string' || !/^[\w+/-]*={0,2}$/.test(value)) throw new TypeError('not base64');
      return Buffer.from(value, 'base64');
    case '$regexp': {
      const [source, flags] = [value].flat() as [string, string];
      return new RegExp(source, flags);
    }
    case '$date':
      return new Date(value as number);
    case '$object':
      return Object.fromEntries(
        (value as [string, unknown][]).map(([name, item]) => [name, fromJson(item, special)]),
      );
    case '$map':
      return new Map(
        (value as [unknown, unknown][]).map((pair) => fromJson(pair, special) as [unknown, unknown]),
      );
    default:
      return special(tag, value);
  }
}
