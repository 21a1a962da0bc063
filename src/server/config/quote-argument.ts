// Writes an argument so that it can be read back: in double quotes, with escapes (sdscatrepr in sds.c).
import type { RedisVersion } from '../releases/releases.js';
import { allOf, inValkey, until } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';

const NEEDS_ESCAPE = /[^ !#-[\]-~]/g;
const UNPRINTABLE = /[^ -~]/g;

/** These releases do not escape quotes and backslashes. */
const leavesQuotes = allOf(inValkey, until({ valkey: '9.0.0' }));

const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\\\',
  '"': '\\"',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\x07': '\\a',
  '\b': '\\b',
};

/** @param version quotes as that release does for display. Without it, the result can be parsed back. */
export function quoteArgument(bytes: ByteString, version?: RedisVersion): string {
  const escaped = bytes.replace(
    version !== undefined && leavesQuotes(version) ? UNPRINTABLE : NEEDS_ESCAPE,
    (char) => SHORT_ESCAPES[char] ?? `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
  return `"${escaped}"`;
}
