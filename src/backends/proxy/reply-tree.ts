/** A reply of a real server taken apart and put together again, byte for byte what it was where nobody changed it. */
import type { ByteString } from '../../resp/byte-string.js';

/** One value of RESP2 or RESP3. */
export interface ReplyItem {
  /** The first byte: `$`, `*`, `:`... */
  readonly mark: string;
  /** Of a simple value or a bulk string; null of a list, and of what is null. */
  text: ByteString | null;
  /** Of a list, set, push or map, whose keys and values take turns; null of all others. */
  readonly items: readonly ReplyItem[] | null;
}

const BULKS = '$=!';
const LISTS = '*~>';

export function parseReply(bytes: Buffer): ReplyItem {
  const text = bytes.toString('latin1');
  let position = 0;
  const next = (): ReplyItem => {
    const mark = text[position] as string;
    const lineEnd = text.indexOf('\r\n', position);
    const line = text.slice(position + 1, lineEnd);
    position = lineEnd + 2;
    const length = Number(line);
    if (BULKS.includes(mark)) {
      if (length < 0) return { mark, text: null, items: null };
      const value = text.slice(position, position + length);
      position += length + 2;
      return { mark, text: value, items: null };
    }
    if (!LISTS.includes(mark) && mark !== '%') return { mark, text: line, items: null };
    if (length < 0) return { mark, text: null, items: null };
    return { mark, text: null, items: Array.from({ length: mark === '%' ? 2 * length : length }, next) };
  };
  return next();
}

export function encodeItem({ mark, text, items }: ReplyItem): ByteString {
  if (items !== null) {
    const length = mark === '%' ? items.length / 2 : items.length;
    return `${mark}${length}\r\n${items.map(encodeItem).join('')}`;
  }
  if (text === null) return `${mark}-1\r\n`;
  return BULKS.includes(mark) ? `${mark}${text.length}\r\n${text}\r\n` : `${mark}${text}\r\n`;
}
