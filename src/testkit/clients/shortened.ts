/** What clients sent as the test kit keeps it: of much of it the beginning, so that what is recorded stays small. */

/** Values up to this are kept whole. */
const LONGEST_VALUE = 10_000;
/** So much is left of longer ones. */
const KEPT_OF_VALUE = 1000;
/** Letters that all arguments of a command have together; those after them are counted only. */
const MOST_LETTERS = 100_000;

/** @returns the same list when there is nothing to shorten. */
export function shortenedArguments(args: readonly string[]): readonly string[] {
  let letters = 0;
  const tooMany = args.findIndex(({ length }) => {
    letters += Math.min(length, KEPT_OF_VALUE);
    return letters > MOST_LETTERS;
  });
  const isShort = tooMany === -1 && args.every(({ length }) => length <= LONGEST_VALUE);
  if (isShort) return args;
  const kept = (tooMany === -1 ? args : args.slice(0, tooMany)).map(shortenedValue);
  return tooMany === -1 ? kept : [...kept, `... (${args.length - tooMany} more arguments)`];
}

function shortenedValue(text: string): string {
  if (text.length <= LONGEST_VALUE) return text;
  // By way of bytes: a slice would keep the whole text alive.
  const beginning = Buffer.from(text.slice(0, KEPT_OF_VALUE), 'utf16le').toString('utf16le');
  return `${beginning}... (${text.length - KEPT_OF_VALUE} more letters)`;
}
