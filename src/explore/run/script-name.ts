/** Derives a readable name for a Lua script, for reports. */
import type { ByteString } from '../../server/resp/byte-string.js';

const SEARCHED_BYTES = 4096;
const FIRST_COMMENT = /^(?:#![^\n]*\n)?\s*--(?:\[=*\[)?[\s*-]*([^\r\n\]]+)/;
const CALL = /call\( ?['"]([\w.]+)['"]/g;

/** The script's opening comment, or else the commands that it calls. Empty if it has neither. */
export function scriptName(source: ByteString): ByteString {
  const start = source.slice(0, SEARCHED_BYTES);
  const comment = FIRST_COMMENT.exec(start)?.[1]?.trim().replace(/[.:]$/, '');
  if (comment) return comment;
  return [...new Set([...start.matchAll(CALL)].map(([, name = '']) => name.toUpperCase()))].join(', ');
}
