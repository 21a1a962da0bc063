/** Turns the bytes of a user's file or request into text. */
// TextDecoder is imported because jsdom has no global one.
import { TextDecoder } from 'node:util';
import { throwInvalidArgument } from './arguments.js';

/** The end of a sentence about a text with NUL characters, which is what UTF-16 looks like. */
export const NOT_UTF8 =
  "is not UTF-8 text. If it is UTF-16, as Windows PowerShell's > writes, save it as UTF-8";

/** Decodes UTF-8, without a byte order mark. */
export function decodeUtf8(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes);
}

/** @param what names the input. @throws RedisTestClusterError INVALID_ARGUMENT */
export function decodeText(call: string, what: string, bytes: Uint8Array): string {
  return bytes.includes(0) ? throwInvalidArgument(call, `${what} ${NOT_UTF8}`) : decodeUtf8(bytes);
}
