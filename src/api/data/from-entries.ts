/** Converts entries to the plain values that getData() returns. */
import { tagLongIntegers } from '../../base/json.js';
import { setOwnValue } from '../../base/own-values.js';
import type { DataValue, StreamData } from '../types/data.js';
import type { DataEntry, FieldValuePair, StreamItem } from './entry.js';
import { type StringOrBytes, toPropertyName } from './text.js';

export function fromEntries(entries: readonly DataEntry[]): Record<string, DataValue> {
  const data: Record<string, DataValue> = {};
  for (const entry of entries) setOwnValue(data, toPropertyName(entry.key), plainValueOf(entry));
  return data;
}

function plainValueOf(entry: DataEntry): DataValue {
  switch (entry.type) {
    case 'string':
      return entry.value;
    case 'hash':
      return objectOf(entry.value);
    case 'list':
      return [...entry.value];
    case 'set':
      return new Set(entry.value);
    case 'zset':
      return new Map(entry.value);
    case 'stream':
      return { $stream: entry.value.map(plainStreamItemOf) };
    case 'json':
      return { $json: { value: documentOf(entry.value) } };
    default:
      return { $other: { type: entry.value } };
  }
}

function objectOf(pairs: readonly FieldValuePair[]): Record<string, StringOrBytes> {
  const object: Record<string, StringOrBytes> = {};
  for (const [name, value] of pairs) setOwnValue(object, toPropertyName(name), value);
  return object;
}

function plainStreamItemOf({ id = '', fields }: StreamItem): StreamData['$stream'][number] {
  const object = objectOf(fields);
  const names = Object.keys(object);
  const keepsAll = fields.every(([name], index) => toPropertyName(name) === names[index]);
  return { id, fields: keepsAll ? object : fields.map(([name, value]) => [name, value]) };
}

/** Parses JSON text, with a bigint for each integer that a number would round. */
function documentOf(json: string): unknown {
  let tag = '$bigint';
  while (json.includes(tag)) tag += '$';
  // The brackets let a document that is only an integer be tagged too.
  const tagged = tagLongIntegers(`[${json}]`, tag);
  if (!tagged.includes(tag)) return JSON.parse(json);
  return JSON.parse(tagged, (_name, value) => (value?.[tag] === undefined ? value : BigInt(value[tag])))[0];
}
