/** How texts become terms. */
// biome-ignore lint/correctness/noUndeclaredDependencies: the build bundles it.
import { stem } from 'porter2';
import { type ByteString, fromByteString, toByteString, toLowerAscii } from '../../../resp/byte-string.js';

export const DEFAULT_STOP_WORDS: ReadonlySet<ByteString> = new Set(
  'a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to was will with'.split(
    ' ',
  ),
);

const NOT_ASCII = /[\x80-\xff]/;
const WORD = /(?:[\w\x80-\xff]+|\\[\s\S]?)+/g;
const ESCAPE = /\\([^A-Za-z0-9\x80-\xff])/g;

export function lowerCase(bytes: ByteString): ByteString {
  if (!NOT_ASCII.test(bytes)) return bytes.toLowerCase();
  const text = fromByteString(bytes);
  return text.includes('\ufffd') ? toLowerAscii(bytes) : toByteString(text.toLowerCase());
}

/** In a query, a backslash escapes punctuation and white space. */
export function unescaped(text: ByteString): ByteString {
  return text.includes('\\') ? text.replace(ESCAPE, '$1') : text;
}

/** In lower case, with stop words. */
export function wordsOf(text: ByteString): ByteString[] {
  const words = lowerCase(text).match(WORD) ?? [];
  if (!text.includes('\\')) return words;
  return words.map((word) => word.replace(/\\(\\?)/g, '$1')).filter((word) => word !== '');
}

export function stemOf(word: ByteString): ByteString {
  return NOT_ASCII.test(word) ? toByteString(stem(fromByteString(word))) : stem(word);
}

/** Whether at most `limit` insertions, deletions and replacements turn one word into the other. */
export function isWithinEdits(one: string, other: string, limit: number): boolean {
  if (Math.abs(one.length - other.length) > limit) return false;
  let same = 0;
  while (same < one.length && one[same] === other[same]) same++;
  const [left, right] = [one.slice(same), other.slice(same)];
  if (left.length <= limit && right.length <= limit) return true;
  return (
    limit > 0 &&
    (isWithinEdits(left.slice(1), right.slice(1), limit - 1) ||
      isWithinEdits(left.slice(1), right, limit - 1) ||
      isWithinEdits(left, right.slice(1), limit - 1))
  );
}
