/** Truncates what clients sent before it is recorded, so that logs stay small. */
import { detachedCopy } from '../../../server/resp/byte-string.js';

/** Strings up to this length are kept whole. */
const LONGEST_VALUE = 10_000;
/** The number of characters kept of a string that exceeds LONGEST_VALUE. */
const KEPT_OF_VALUE = 1000;
/** The limit on the characters of all arguments of a command together. Further arguments are only counted. */
const MAX_CHARACTERS = 100_000;

/** Truncates long arguments and long argument lists. It returns the same array if all fits. */
export function truncateArguments(args: readonly string[]): readonly string[] {
  let characters = 0;
  const tooMany = args.findIndex(({ length }) => {
    characters += Math.min(length || 1, KEPT_OF_VALUE);
    return characters > MAX_CHARACTERS;
  });
  const isShort = tooMany === -1 && args.every(({ length }) => length <= LONGEST_VALUE);
  if (isShort) return args;
  const kept = (tooMany === -1 ? args : args.slice(0, tooMany)).map(truncateText);
  return tooMany === -1 ? kept : [...kept, `... (${args.length - tooMany} more arguments)`];
}

/** A copy of a log entry in which long strings and long arrays of strings are truncated. */
export function truncateFields<Entry>(entry: Entry): Entry {
  if (typeof entry === 'string') return truncateText(entry) as Entry;
  if (Array.isArray(entry)) return typeof entry[0] === 'string' ? (truncateArguments(entry) as Entry) : entry;
  if (entry?.constructor !== Object) return entry;
  return Object.fromEntries(
    Object.entries(entry).map(([name, value]) => [name, truncateFields(value)]),
  ) as Entry;
}

function truncateText(text: string): string {
  if (text.length <= LONGEST_VALUE) return text;
  return `${detachedCopy(text.slice(0, KEPT_OF_VALUE))}... (${text.length - KEPT_OF_VALUE} more characters)`;
}
