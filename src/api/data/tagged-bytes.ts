/**
 * Writes the Buffers in results of keys() and getData() as `{ "$bytes": base64 }`, and reads them back. Other
 * results of the HTTP API have bare base64, which a caller could not tell from text here.
 */
import { isPlainObject } from '../../base/arguments.js';

export function tagBytes(value: unknown): unknown {
  return Buffer.isBuffer(value) ? { $bytes: value.toString('base64') } : mapParts(value, tagBytes);
}

export function untagBytes(value: unknown): unknown {
  return isPlainObject(value) && typeof value['$bytes'] === 'string'
    ? Buffer.from(value['$bytes'], 'base64')
    : mapParts(value, untagBytes);
}

function mapParts(value: unknown, convert: (part: unknown) => unknown): unknown {
  if (Array.isArray(value)) return Array.from(value, convert);
  if (!isPlainObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, convert(part)]));
}
