/** Methods that write and read keys as plain values. */
import { isPlainObject } from '../../base/arguments.js';
import type { Methods } from '../method.js';
import { customSchema, duration, integer, key, list, optional } from '../schema.js';
import type { DataInput, DataValue } from '../types/data.js';

/** The values are checked when they are converted, so that an error can name the key. */
const data = () =>
  customSchema<Readonly<Record<string, DataInput>>>(
    'data',
    'an object with a property for each key',
    (value) => isPlainObject(value) || Array.isArray(value),
  );

const pattern = () => ({
  pattern: optional(key(), 'A pattern as for KEYS, or the name of a key. Default: all keys.'),
});
const database = () => ({ db: optional(integer(0, 2 ** 31 - 1), 'The database. Default 0.') });

export const DATA_METHODS = {
  setData: {
    summary: 'Replaces the named keys with these values, and leaves the other keys.',
    params: () => ({ data: data() }),
    options: () => ({ ttl: optional(duration(), 'The TTL of every key. Default: none.'), ...database() }),
    allow: ['flush'],
    worksWithFakeTicks: true,
  },
  getData: {
    summary: 'Returns the matching keys of all masters with their values, sorted by name.',
    params: pattern,
    options: database,
    result: () => customSchema<Record<string, DataValue>>('entries', 'keys with their values', Array.isArray),
    effect: 'none',
  },
  keys: {
    summary: 'Returns the names of the matching keys of all masters, sorted.',
    params: pattern,
    options: database,
    result: () => list(key()),
    effect: 'none',
  },
} as const satisfies Methods;
