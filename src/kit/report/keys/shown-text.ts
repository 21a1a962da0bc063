/** Turns the bytes of a name or value into truncated text for the web UI. */
import { isUtf8 } from 'node:buffer';
import { type ByteString, byteStringToBytes } from '../../../server/resp/byte-string.js';

export interface UiText {
  readonly text: string;
  /** The bytes are not UTF-8, so `text` has `\xNN` for each one that is not printable ASCII. */
  readonly isBinary?: true;
  /** The number of bytes that were cut off. */
  readonly omitted?: number;
}

/** The most bytes of a UTF-8 character that a cut can leave behind. */
const LONGEST_PARTIAL_CHARACTER = 3;

/** @param size the length of the whole text, if `bytes` is only its beginning. */
export function shownText(bytes: ByteString, longest: number, size = bytes.length): UiText {
  const kept = byteStringToBytes(bytes.slice(0, longest));
  const shortest = kept.length < size ? kept.length - LONGEST_PARTIAL_CHARACTER : kept.length;
  const omittedAfter = (end: number) => (end < size ? { omitted: size - end } : {});
  for (let end = kept.length; end >= shortest; end--)
    if (isUtf8(kept.subarray(0, end))) return { text: kept.toString('utf8', 0, end), ...omittedAfter(end) };
  const text = kept
    .toString('latin1')
    .replace(/[^ -~]|\\/g, (byte) =>
      byte === '\\' ? '\\\\' : `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`,
    );
  return { text, isBinary: true, ...omittedAfter(kept.length) };
}
