/** Validates a value with valibot, and explains a failure in this library's words. */

import * as v from 'valibot';
import {
  checkOptions,
  describeValue,
  didYouMean,
  isPlainObject,
  throwInvalidArgument,
} from '../base/arguments.js';
import { RedisTestClusterError } from '../base/error.js';
import { versionProblem } from '../server/releases/read-version.js';
import { type FieldSchemas, metadataOf, type Schema } from './schema.js';
import {
  alternativeFor,
  alternativesOf,
  enumValuesOf,
  firstField,
  isOptional,
  joinFieldPath,
  type SchemaNode,
} from './schema-walk.js';

/** @throws RedisTestClusterError INVALID_ARGUMENT or INVALID_SLOT, naming the innermost wrong part. */
export function checkValue(call: string, schema: Schema, value: unknown, path = ''): void {
  if (v.safeParse(schema, value, { abortEarly: true }).success) return;
  if (value === undefined)
    throw new RedisTestClusterError(
      metadataOf(schema).code ?? 'INVALID_ARGUMENT',
      `${call}: needs ${path}: ${describeExpected(schema)}`,
    );
  const form = alternativeFor(schema, value);
  if (form?.item !== undefined && Array.isArray(value))
    for (const [index, item] of value.entries()) checkValue(call, form.item, item, `${path}[${index}]`);
  if (form?.type === 'strict_object' && (isPlainObject(value) || alternativesOf(schema).length === 1)) {
    const { entries = {} } = form;
    checkOptions(`${call} ${path}`.trim(), value, Object.keys(entries), firstOptionAccepts(entries, value));
    for (const [name, entry] of Object.entries(entries))
      checkValue(call, entry, (value as Record<string, unknown>)[name], joinFieldPath(path, name));
  }
  if (form === undefined && isPlainObject(value)) refuseVariant(call, schema, value, path);
  const { kind, code = 'INVALID_ARGUMENT', isSecret, textHint } = metadataOf(form ?? schema);
  if (kind === 'version') throwInvalidArgument(call, `${path} ${versionProblem(value)}`);
  const meant = typeof value === 'string' ? didYouMean(value, enumValuesOf(schema)) : '';
  const hint = typeof value === 'string' && textHint !== undefined ? `. ${textHint}` : '';
  throw new RedisTestClusterError(
    code,
    `${call}: ${path} must be ${describeExpected(schema)}, got ${isSecret && ['string', 'number'].includes(typeof value) ? `a ${typeof value}` : describeValue(value)}${meant}${hint}`,
  );
}

/** Checks an options object. */
export function checkFields(call: string, entries: FieldSchemas, options: unknown): void {
  checkValue(call, v.strictObject(entries), options);
}

/** The `accepts` of checkOptions() for options of which only the first is worth advising. */
export function firstOptionAccepts(entries: FieldSchemas, value: unknown): (name: string) => boolean {
  return (name) => name === Object.keys(entries)[0] && v.is(entries[name] as Schema, value);
}

/** For an object that is none of several alternatives. */
function refuseVariant(call: string, schema: Schema, value: Record<string, unknown>, path: string): never {
  const fields = alternativesOf(schema).flatMap((form) =>
    form.entries === undefined ? [] : [firstField(form)],
  );
  const names = [...new Set(fields.map(([name]) => name))];
  const [only = ''] = names;
  if (names.length === 1)
    checkValue(call, v.union(fields.map(([, field]) => field)), value[only], joinFieldPath(path, only));
  const given = Object.keys(value);
  const meant =
    given.map((name) => (names.includes(name) ? '' : didYouMean(name, names))).find(Boolean) ?? '';
  return throwInvalidArgument(
    call,
    `${path} must have exactly one of ${names.join(', ')}; got ${given.map(describeValue).join(', ') || 'none'}${meant}`,
  );
}

/** Completes "... must be". */
export function describeExpected(schema: SchemaNode): string {
  const { expects } = metadataOf(schema);
  if (expects !== undefined) return expects;
  if (schema.wrapped !== undefined) return describeExpected(schema.wrapped);
  const forms = alternativesOf(schema);
  const parts = forms.flatMap((form) => {
    if (metadataOf(form).expects !== undefined) return describeExpected(form);
    if (form.type === 'picklist') return enumValuesOf(form).map(describeValue);
    if (form.item !== undefined)
      return `${arrayOf(form)} ${forms.includes(form.item) ? 'of these' : `(each item ${describeExpected(form.item)})`}`;
    if (form.entries === undefined) return form.expects;
    const fields = Object.entries(form.entries).map(([name, entry]) =>
      isOptional(entry) ? `${name}?` : name,
    );
    return `{ ${fields.join(', ')} }`;
  });
  return parts.length === 1 ? `${parts[0]}` : `${parts.slice(0, -1).join(', ')} or ${parts.at(-1)}`;
}

function arrayOf(form: Schema & { readonly pipe?: readonly { readonly type: string }[] }): string {
  if (form.pipe === undefined) return 'an array';
  return form.pipe.at(-1)?.type === 'length' ? 'a pair' : 'a non-empty array';
}
