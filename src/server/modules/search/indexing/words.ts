/** Splits text into lowercase words, and finds their stems. */
// biome-ignore lint/correctness/noUndeclaredDependencies: the build bundles porter2, so it is only a devDependency.
import { stem } from 'porter2';
import {
  asCString,
  type ByteString,
  fromByteString,
  toByteString,
  toLowerAscii,
} from '../../../resp/byte-string.js';

export const DEFAULT_STOP_WORDS: ReadonlySet<ByteString> = new Set(
  'a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to was will with'.split(
    ' ',
  ),
);

const NOT_ASCII = /[\x80-\xff]/;
/** Spaces, tabs and ASCII punctuation except `_` separate words. Other control characters, line breaks too, do not. */
const PLAIN_WORD = /[^\t -/:-@[-^`{-~]+/g;
/** Matches plain characters or one backslash escape. Adjacent matches form one word. */
const PIECE = new RegExp(String.raw`${PLAIN_WORD.source}|\\[\s\S]?`, 'g');
/** Matches what is removed from a word: escaping backslashes and control characters. */
const DROPPED = /\\(\\?)|[^\t -~\x80-\xff]/g;
const ESCAPE = /\\([^A-Za-z0-9\x80-\xff])/g;

export function lowerCase(bytes: ByteString): ByteString {
  if (!NOT_ASCII.test(bytes)) return bytes.toLowerCase();
  const text = fromByteString(bytes);
  // Redis lowercases each character by itself, so Σ always becomes σ, never the word-final form.
  return text.includes('\ufffd')
    ? toLowerAscii(bytes)
    : toByteString(text.replaceAll('Σ', 'σ').toLowerCase());
}

/** In a query, a backslash escapes punctuation and white space. */
export function unescaped(text: ByteString): ByteString {
  return text.includes('\\') ? text.replace(ESCAPE, '$1') : text;
}

/** A word of a text, in lower case, and the bytes that it was made from. */
export interface WordSpan {
  readonly word: ByteString;
  readonly start: number;
  readonly end: number;
}

/** The words of a text with their byte ranges, including stop words. A NUL byte ends the text. */
export function wordSpansOf(text: ByteString): WordSpan[] {
  const spans: { start: number; end: number }[] = [];
  for (const { 0: piece, index: start } of asCString(text).matchAll(PIECE)) {
    const last = spans.at(-1);
    if (last?.end === start) last.end += piece.length;
    else spans.push({ start, end: start + piece.length });
  }
  return spans
    .map(({ start, end }) => ({ word: lowerCase(text.slice(start, end).replace(DROPPED, '$1')), start, end }))
    .filter(({ word }) => word !== '');
}

/** The words of a text in lower case, including stop words. */
export function tokenize(text: ByteString): ByteString[] {
  // Most texts have nothing to drop, and can be lowercased at once.
  if (text.search(DROPPED) < 0) return lowerCase(text).match(PLAIN_WORD) ?? [];
  return wordSpansOf(text).map(({ word }) => word);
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
