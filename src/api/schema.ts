/** The valibot schemas that declarations are built from. All are functions, so that nothing is built before its first use. */

import { types } from 'node:util';
import * as v from 'valibot';
import { SLOT_COUNT } from '../../fixtures/key-slot.js';
import { DURATION_FORMS, type Duration, parseDuration } from '../base/duration.js';
import type { ErrorCode } from '../base/error.js';
import { parseIsoTime } from '../base/iso-time.js';
import { resolveVersion } from '../server/releases/read-version.js';
import { REDIS_VERSIONS } from '../server/releases/releases.js';

export type Schema<T = unknown> = v.GenericSchema<T>;
export type FieldSchemas = Readonly<Record<string, Schema>>;

/** Values with a meaning of their own. They decide the JSON form, and what property tests generate. */
export type ValueKind =
  | ('node' | 'place' | 'reporter' | 'weights' | 'handle' | 'snapshot' | 'version' | 'address')
  | ('duration' | 'signed-duration' | 'time' | 'slot' | 'key' | 'pattern' | 'command' | 'argument')
  | ('reply' | 'bytes-reply' | 'function' | 'timers' | 'data' | 'entries');

export type SchemaMetadata = {
  readonly kind?: ValueKind;
  /** Completes "... must be". */
  readonly expects?: string;
  /** A sentence that ends the error for a wrong string. */
  readonly textHint?: string;
  /** Of the error for a wrong value. Default INVALID_ARGUMENT. */
  readonly code?: ErrorCode;
  /** The type's name in OpenAPI and Python. */
  readonly name?: string;
  /** It may hold a password, so errors show only its type. */
  readonly isSecret?: true;
  /** For help texts. */
  readonly about?: string;
};

export function withMetadata<S extends Schema>(
  schema: S,
  notes: SchemaMetadata,
): S & { readonly notes: SchemaMetadata } {
  return { ...schema, notes: { ...metadataOf(schema), ...notes } };
}

export function metadataOf(schema: object): SchemaMetadata {
  return (schema as { readonly notes?: SchemaMetadata }).notes ?? {};
}

export function customSchema<T>(
  kind: ValueKind,
  expects: string,
  accepts: (value: unknown) => boolean,
): Schema<T> {
  return withMetadata(v.custom<T>(accepts), { kind, expects });
}

export const optional = <T>(schema: Schema<T>, about = '') => withMetadata(v.optional(schema), { about });
/** Optional, and null means the default too. */
export const nullish = <T>(schema: Schema<T>, about = '') => withMetadata(v.nullish(schema), { about });
export const named = <T>(name: string, schema: Schema<T>): Schema<T> => withMetadata(schema, { name });
export const flag = (): Schema<boolean> => withMetadata(v.boolean(), { expects: 'true or false' });
export const flagOrLatest = (): Schema<boolean | 'latest'> =>
  withMetadata(v.union([flag(), oneOf('latest')]), { expects: "true or false, or 'latest'" });
export const text = (): Schema<string> => withMetadata(v.string(), { expects: 'a string' });

export function integer(min: number, max = Number.MAX_SAFE_INTEGER): Schema<number> {
  const expects = `an integer ${max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`}`;
  return withMetadata(v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max)), { expects });
}

export function number(min: number, max = Number.MAX_VALUE): Schema<number> {
  const expects = `a number ${max === Number.MAX_VALUE ? `of at least ${min}` : `from ${min} to ${max}`}`;
  return withMetadata(v.pipe(v.number(), v.minValue(min), v.maxValue(max)), { expects });
}

export const oneOf = <const T extends string>(...words: readonly T[]): Schema<T> => v.picklist(words);
export const list = <T>(item: Schema<T>): Schema<readonly T[]> => v.array(item);
export const nonEmpty = <T>(item: Schema<T>): Schema<readonly T[]> => v.pipe(v.array(item), v.minLength(1));
export const pair = <T>(item: Schema<T>): Schema<readonly T[]> => v.pipe(v.array(item), v.length(2));
export const oneOrMore = <T>(item: Schema<T>): Schema<T | readonly T[]> => v.union([item, nonEmpty(item)]);

/** What the schemas know of a node. */
export interface NodeLike {
  readonly host: string;
  readonly port: number;
}

function isNode(value: unknown): value is NodeLike {
  return typeof (value as NodeLike | null)?.port === 'number' && typeof (value as NodeLike).host === 'string';
}

export const node = () => customSchema<NodeLike>('node', 'a node of this cluster', isNode);

export const nodeOrAddress = () =>
  customSchema<NodeLike | string>('place', "a node or an address such as '127.0.0.1:7000'", (value) =>
    typeof value === 'string' ? /:\d+$/.test(value) : isNode(value),
  );

export const slot = (): Schema<number> =>
  withMetadata(integer(0, SLOT_COUNT - 1), { kind: 'slot', code: 'INVALID_SLOT', name: 'Slot' });

export const duration = () =>
  customSchema<Duration>('duration', DURATION_FORMS, (value) => parseDuration(value) !== null);

export const time = () =>
  customSchema<number | Date>('time', 'Unix milliseconds or a Date', (value) =>
    Number.isFinite(
      types.isDate(value) || (typeof value === 'string' && value !== '') ? Number(value) : value,
    ),
  );

/** A time that may also be ISO 8601 text. The text needs a zone, or its value would depend on the machine. */
export const timeOrIsoText = () =>
  withMetadata(
    v.custom<number | Date | string>((value) => parseIsoTime(value) !== null || v.is(time(), value)),
    {
      ...metadataOf(time()),
      textHint: "A string must be an ISO 8601 time with a zone, such as '2030-01-01T12:00:00Z'",
    },
  );

export const key = () =>
  customSchema<string | Uint8Array>(
    'key',
    'a string or bytes',
    (value) => typeof value === 'string' || ArrayBuffer.isView(value),
  );

export const pattern = () =>
  customSchema<string | RegExp>(
    'pattern',
    'a string or a regular expression',
    (value) => typeof value === 'string' || types.isRegExp(value),
  );

export const callback = () =>
  customSchema<(...args: never[]) => unknown>(
    'function',
    'a function',
    (value) => typeof value === 'function',
  );

export const version = () =>
  customSchema<string | number>(
    'version',
    `one of ${REDIS_VERSIONS.join(', ')}`,
    (value) => resolveVersion(value) !== undefined,
  );

/** The three names of a wait's timeout. */
export const timeoutOptionSchemas = (about: string) => ({
  timeout: optional(duration(), about),
  limit: optional(duration(), 'Alias of timeout.'),
  timeoutMs: optional(duration(), 'Alias of timeout.'),
});

export const realTimeoutOptionSchemas = () => timeoutOptionSchemas('Real time to wait. Default 5s.');
