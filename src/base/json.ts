/** Parses JSON from outside the process. */
import { invalid } from './arguments.js';

/** Far more than any call needs. JSON.parse() takes about a hundred times the memory of a deeply nested input. */
export const MOST_LEVELS = 64;

/** Accepts a byte order mark. @param what names the input. @throws RedisTestClusterError INVALID_ARGUMENT */
export function parseJson(call: string, what: string, text: string): unknown {
  if (nestsTooDeeply(text)) invalid(call, `${what} nests more than ${MOST_LEVELS} levels deep`);
  try {
    return JSON.parse(text.replace(/^\uFEFF/, ''));
  } catch (error) {
    // The parser's message quotes the input, which may hold a password.
    const [position = ''] = / at position \d+/.exec((error as Error).message) ?? [];
    return invalid(call, `${what} is not valid JSON${position}`);
  }
}

/** Decodes UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. */
export function decodeText(bytes: Buffer): string {
  return bytes.toString(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf16le' : 'utf8');
}

export function nestsTooDeeply(json: string): boolean {
  let level = 0;
  let isInString = false;
  for (let index = 0; index < json.length; index++) {
    const character = json[index];
    if (character === '"') isInString = !isInString;
    else if (isInString) index += character === '\\' ? 1 : 0;
    else if (character === ']' || character === '}') level--;
    else if ((character === '[' || character === '{') && ++level > MOST_LEVELS) return true;
  }
  return false;
}
