/** Values that came as text, in a query or on a command line, as their schema wants them. */
import type { Schema } from '../rpc/schemas.js';

/**
 * Text stays text wherever the schema takes any; objects, lists, numbers and flags are JSON. One of what may only be a list
 * is a list of one.
 * @param whole gives the schema that a reference stands for.
 */
export function textValue(
  schema: Schema | undefined,
  text: string,
  whole: (schema: Schema) => Schema = (one) => one,
): unknown {
  if (schema === undefined) return text;
  const forms = formsOf(schema, whole);
  const accepts = (type: Schema['type']): boolean => forms.some((form) => form.type === type);
  const isJson = (text.startsWith('{') && accepts('object')) || (text.startsWith('[') && accepts('array'));
  if (!isJson && accepts('string')) return text;
  const value = jsonOr(text);
  if (Array.isArray(value) || !forms.every(({ type }) => type === 'array')) return value;
  return [textValue(forms[0]?.items, text, whole)];
}

function formsOf(schema: Schema, whole: (schema: Schema) => Schema): readonly Schema[] {
  const { anyOf, ...own } = whole(schema);
  return anyOf === undefined ? [own] : anyOf.flatMap((one) => formsOf(one, whole));
}

function jsonOr(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
