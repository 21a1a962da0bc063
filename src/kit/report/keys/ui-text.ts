/** Turns the bytes of a name or value into truncated text for the web UI. */
import { textOfBytes } from '../../../api/data/text.js';
import type { ByteString } from '../../../server/resp/byte-string.js';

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
export function toUiText(bytes: ByteString, longest: number, size = bytes.length): UiText {
  const kept = bytes.slice(0, longest);
  const shortest = kept.length < size ? kept.length - LONGEST_PARTIAL_CHARACTER : kept.length;
  const omittedAfter = (end: number) => (end < size ? { omitted: size - end } : {});
  for (let end = kept.length; end >= shortest; end--) {
    const text = textOfBytes(kept.slice(0, end));
    if (typeof text === 'string') return { text, ...omittedAfter(end) };
  }
  const text = kept.replace(/[^ -~]|\\/g, (byte) =>
    byte === '\\' ? '\\\\' : `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
  return { text, isBinary: true, ...omittedAfter(kept.length) };
}
