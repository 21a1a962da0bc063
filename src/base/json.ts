/** Parses JSON from outside the process. */
import { throwInvalidArgument } from './arguments.js';

/** Far more than any call needs. JSON.parse() takes about a hundred times the memory of a deeply nested input. */
export const MAX_JSON_NESTING = 64;
/** As many as 64 MiB can hold. Far more would exhaust the heap. */
export const MAX_JSON_VALUES = 2 ** 25;
/** An empty object takes twenty times the memory of its text, in each copy. Keys and snapshots have more text for each. */
const MAX_OBJECTS = 2_000_000;
const CHARACTERS_PER_OBJECT = 20;

/** @param what names the input. @throws RedisTestClusterError INVALID_ARGUMENT */
export function parseJson(call: string, what: string, text: string): unknown {
  const excess = exceededJsonLimit(text);
  if (excess !== null) throwInvalidArgument(call, `${what} ${excess}`);
  try {
    return JSON.parse(text);
  } catch (error) {
    // The parser's message quotes the input, which may hold a password.
    const [position = ''] = / at position \d+/.exec((error as Error).message) ?? [];
    return throwInvalidArgument(call, `${what} is not valid JSON${position}`);
  }
}

/**
 * Rewrites each integer that a number would round as `{"$bigint": "digits"}`.
 * @param json a valid JSON array or object.
 * @param tag another name to use in place of `$bigint`.
 */
export function tagLongIntegers(json: string, tag = '$bigint'): string {
  let result = '';
  let copied = 0;
  let isInString = false;
  for (const { 0: token, index } of json.matchAll(/"|\\.|(?<=[\s,:[])-?\d{16}\d*(?![\d.eE])/g)) {
    if (token === '"') isInString = !isInString;
    else if (!isInString && !Number.isSafeInteger(Number(token))) {
      result += `${json.slice(copied, index)}{"${tag}":"${token}"}`;
      copied = index + token.length;
    }
  }
  return result + json.slice(copied);
}

/** Which limit a JSON text exceeds, as the end of a sentence; null for none. */
export function exceededJsonLimit(json: string): string | null {
  let level = 0;
  let values = 0;
  let objects = 0;
  const maxObjects = Math.max(MAX_OBJECTS, Math.floor(json.length / CHARACTERS_PER_OBJECT));
  let isInString = false;
  for (let index = 0; index < json.length; index++) {
    const character = json[index];
    if (character === '"') isInString = !isInString;
    else if (isInString) index += character === '\\' ? 1 : 0;
    else if (character === ']' || character === '}') level--;
    else if (character === '[' || character === '{' || character === ',') {
      if (character !== ',' && ++level > MAX_JSON_NESTING)
        return `nests more than ${MAX_JSON_NESTING} levels deep`;
      if (character !== ',' && ++objects > maxObjects)
        return `has more than ${maxObjects} objects and arrays`;
      if (++values > MAX_JSON_VALUES) return `has more than ${MAX_JSON_VALUES} values`;
    }
  }
  return null;
}
