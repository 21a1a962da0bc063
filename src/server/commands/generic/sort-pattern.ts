/** The BY and GET patterns of SORT: `*` stands for the element, and `->` precedes a hash field (lookupKeyByPattern in sort.c). */
import { HashValue } from '../../keyspace/values/hash-value.js';
import { isStringValue } from '../../keyspace/values/stored-value.js';
import { asCString, type ByteString } from '../../resp/byte-string.js';
import type { CommandContext } from '../context.js';
import { liveValue } from '../hash/expired-fields.js';

/** The value that the pattern refers to, or null. `#` is the element itself. */
export function lookUpByPattern(
  context: CommandContext,
  pattern: ByteString,
  element: ByteString,
): ByteString | null {
  if (asCString(pattern) === '#') return element;
  const asterisk = pattern.indexOf('*');
  if (asterisk < 0) return null;
  const arrow = pattern.indexOf('->', asterisk + 1);
  const hasField = arrow >= 0 && arrow + 2 < pattern.length;
  const tail = pattern.slice(asterisk + 1, hasField ? arrow : undefined);
  const value = context.db.lookupRead(`${pattern.slice(0, asterisk)}${element}${tail}`);
  if (value === undefined) return null;
  if (hasField)
    return value instanceof HashValue ? liveValue(context, value, pattern.slice(arrow + 2)) : null;
  return isStringValue(value) ? value.toString() : null;
}
