/** Splits the Shell's input into arguments, and formats replies, as redis-cli does. */
import { quoteArgument } from '../server/config/quote-argument.js';
import type { ByteString } from '../server/resp/byte-string.js';
import { splitArguments } from '../server/resp/split-arguments.js';

/** Text that would be misread without quotes: it is empty, has space at an end, begins like a quotation, or has invisible or invalid bytes. */
const NEEDS_QUOTES = /^$|^[\s"]|\s$|[\p{Cc}\uFFFD]/u;

/** @throws Error for an unclosed quote. */
export function splitWords(line: string): ByteString[] {
  const bytes = Array.from(new TextEncoder().encode(line), (byte) => String.fromCharCode(byte));
  const words = splitArguments(bytes.join(''));
  if (words === null) throw new Error('Invalid argument(s)');
  return words;
}

/**
 * @param reply a result of `shellCommand`, whose strings are in base64.
 * @param isPlain whether strings are shown as they are, like the reply to INFO.
 */
export function replyText(reply: unknown, isPlain: boolean, indent = ''): string {
  if (reply === null || reply === undefined) return '(nil)';
  if (typeof reply === 'number') return `(integer) ${reply}`;
  // A command that fails inside a transaction has an error among the replies of EXEC.
  if (typeof reply === 'object' && 'error' in reply) return `(error) ${reply.error}`;
  if (!Array.isArray(reply)) return stringText(atob(String(reply)), isPlain);
  if (reply.length === 0) return '(empty array)';
  const width = String(reply.length).length;
  return reply
    .map((item, index) => {
      const head = `${String(index + 1).padStart(width)}) `;
      const inner = `${indent}${' '.repeat(head.length)}`;
      return `${index === 0 ? '' : indent}${head}${replyText(item, isPlain, inner)}`;
    })
    .join('\n');
}

function stringText(bytes: ByteString, isPlain: boolean): string {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  const text = decoder.decode(Uint8Array.from(bytes, (char) => char.charCodeAt(0)));
  if (isPlain) return text.trimEnd();
  return NEEDS_QUOTES.test(text) ? quoteArgument(bytes) : text;
}
