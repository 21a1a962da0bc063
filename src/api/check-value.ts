/** Validates a value with valibot, and explains a failure in this library's words. */

import * as v from 'valibot';
import { checkOptions, didYouMean, invalid, isPlainObject, show } from '../base/arguments.js';
import { RedisTestClusterError } from '../base/error.js';
import { versionProblem } from '../server/releases/read-version.js';
import { type Entries, notesOf, type Schema } from './schema.js';
import { firstField, formFor, formsOf, isOptional, pathTo, type Structure, wordsOf } from './structure.js';

/** @throws RedisTestClusterError INVALID_ARGUMENT or INVALID_SLOT, naming the innermost wrong part. */
export function checkValue(call: string, schema: Schema, value: unknown, path = ''): void {
  if (v.safeParse(schema, value, { abortEarly: true }).success) return;
  if (value === undefined)
    throw new RedisTestClusterError(
      notesOf(schema).code ?? 'INVALID_ARGUMENT',
      `${call}: needs ${path}: ${expectationOf(schema)}`,
    );
  const form = formFor(schema, value);
  if (form?.item !== undefined && Array.isArray(value))
    for (const [index, item] of value.entries()) checkValue(call, form.item, item, `${path}[${index}]`);
  if (form?.type === 'strict_object' && (isPlainObject(value) || formsOf(schema).length === 1)) {
    const { entries = {} } = form;
    checkOptions(`${call} ${path}`.trim(), value, Object.keys(entries), firstTakes(entries, value));
    for (const [name, entry] of Object.entries(entries))
      checkValue(call, entry, (value as Record<string, unknown>)[name], pathTo(path, name));
  }
  if (form === undefined && isPlainObject(value)) refuseVariant(call, schema, value, path);
  const { kind, code = 'INVALID_ARGUMENT', isSecret, textHint } = notesOf(form ?? schema);
  if (kind === 'version') invalid(call, `${path} ${versionProblem(value)}`);
  const meant = typeof value === 'string' ? didYouMean(value, wordsOf(schema)) : '';
  const hint = typeof value === 'string' && textHint !== undefined ? `. ${textHint}` : '';
  throw new RedisTestClusterError(
    code,
    `${call}: ${path} must be ${expectationOf(schema)}, got ${isSecret && ['string', 'number'].includes(typeof value) ? `a ${typeof value}` : show(value)}${meant}${hint}`,
  );
}

/** Checks an options object. */
export function checkFields(call: string, entries: Entries, options: unknown): void {
  checkValue(call, v.strictObject(entries), options);
}

/** The `accepts` of checkOptions() for options of which only the first is worth advising. */
export function firstTakes(entries: Entries, value: unknown): (name: string) => boolean {
  return (name) => name === Object.keys(entries)[0] && v.is(entries[name] as Schema, value);
}

/** For an object that is none of several alternatives. */
function refuseVariant(call: string, schema: Schema, value: Record<string, unknown>, path: string): never {
  const fields = formsOf(schema).flatMap((form) => (form.entries === undefined ? [] : [firstField(form)]));
  const names = [...new Set(fields.map(([name]) => name))];
  const [only = ''] = names;
  if (names.length === 1)
    checkValue(call, v.union(fields.map(([, field]) => field)), value[only], pathTo(path, only));
  const given = Object.keys(value);
  const meant =
    given.map((name) => (names.includes(name) ? '' : didYouMean(name, names))).find(Boolean) ?? '';
  return invalid(
    call,
    `${path} must have exactly one of ${names.join(', ')}; got ${given.map(show).join(', ') || 'none'}${meant}`,
  );
}

/** Completes "... must be". */
export function expectationOf(schema: Structure): string {
  const { expects } = notesOf(schema);
  if (expects !== undefined) return expects;
  if (schema.wrapped !== undefined) return expectationOf(schema.wrapped);
  const forms = formsOf(schema);
  const parts = forms.flatMap((form) => {
    if (notesOf(form).expects !== undefined) return expectationOf(form);
    if (form.type === 'picklist') return wordsOf(form).map(show);
    if (form.item !== undefined)
      return `${arrayOf(form)} ${forms.includes(form.item) ? 'of these' : `(each item ${expectationOf(form.item)})`}`;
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
