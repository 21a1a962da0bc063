/** Converts the strings of a query or a command line to the JSON values that a schema expects. */
import { throwInvalidArgument } from '../base/arguments.js';
import { parseBooleanText } from '../base/environment.js';
import { parseJson, tagLongIntegers } from '../base/json.js';
import { metadataOf, type Schema } from './schema.js';
import { alternativesOf, enumValuesOf } from './schema-walk.js';

/** A time needs its offset from UTC, or the value would depend on the machine. */
const ISO_DATE = /^\d{4}-\d\d-\d\d(?:T.*(?:Z|[+-]\d\d:\d\d))?$/;
const NUMBER = /^[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?$/i;

/**
 * A string that fits no alternative stays a string, for the argument check to refuse.
 * @param texts every value that was given for the parameter.
 */
export function parseTextValues(
  call: string,
  name: string,
  schema: Schema,
  texts: readonly string[],
): unknown {
  const forms = alternativesOf(schema);
  const item = forms.find((form) => form.item !== undefined)?.item;
  const [text = ''] = texts;
  if (item === undefined) {
    if (new Set(texts).size > 1) throwInvalidArgument(call, `${name} is given more than once`);
    return fromText(call, name, schema, text);
  }
  const isData = isRedisDataSchema(schema);
  if (texts.length === 1 && isJson(text)) {
    const value = parseJson(call, name, text);
    return isData ? parseJson(call, name, tagLongIntegers(text)) : value;
  }
  const items = texts.flatMap((one) => {
    if (isData) return one;
    return isJson(one)
      ? parseJson(call, name, one)
      : one.split(',').map((part) => fromText(call, name, item, part.trim()));
  });
  return items.length === 1 && forms.includes(item) ? items[0] : items;
}

/**
 * Whether it describes command arguments, push items or the values of keys: arbitrary data, whose integers
 * keep all their digits.
 */
export function isRedisDataSchema(schema: Schema): boolean {
  if (metadataOf(schema).kind === 'data') return true;
  return alternativesOf(schema).some(
    ({ item }) => item !== undefined && (item.type === 'unknown' || metadataOf(item).kind === 'argument'),
  );
}

/** Not `[::1]:7000`. */
export function isJson(text: string): boolean {
  return /^(?:\{.*|\[.*\])$/s.test(text.trim());
}

function fromText(call: string, name: string, schema: Schema, text: string): unknown {
  const forms = alternativesOf(schema);
  const accepts = (...types: string[]): boolean =>
    forms.some((form) => types.includes(form.type) || types.includes(metadataOf(form).kind ?? ''));
  if (isJson(text) && accepts('data')) return parseJson(call, name, tagLongIntegers(text));
  if (isJson(text) && accepts('strict_object', 'loose_object', 'weights', 'unknown'))
    return parseJson(call, name, text);
  if (/^\{\s*"\$(?:bytes|regexp)"/.test(text) && accepts('key', 'pattern'))
    return parseJson(call, name, text);
  if (accepts('number', 'time') && NUMBER.test(text)) return Number(text);
  const word = enumValuesOf(schema).find((each) => each.toLowerCase() === text.toLowerCase()) ?? text;
  if (accepts('boolean', 'literal')) return parseBooleanText(text) ?? word;
  if (accepts('time') && ISO_DATE.test(text)) return Date.parse(text) || text;
  return word;
}
