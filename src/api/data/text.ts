/**
 * Converts between Redis's bytes and the strings of setData() and getData(). A property name cannot be a
 * Buffer, so there each byte that is not UTF-8 is a lone surrogate from U+DC80 to U+DCFF, as with Python's
 * `surrogateescape`. No UTF-8 text contains one, so two names never merge.
 */
import {
  type ByteString,
  byteStringToBytes,
  bytesToByteString,
  fromByteString,
  toByteString,
} from '../../server/resp/byte-string.js';

/** UTF-8 text as a string, or any bytes as a Buffer. */
export type StringOrBytes = string | Buffer;

const ESCAPE_BASE = 0xdc00;
const LONE_SURROGATE = /(\p{Surrogate})/u;
/** Matches one UTF-8 character of several bytes, or else one byte outside ASCII. */
const NOT_ASCII =
  /[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}|[\x80-\xff]/g;

/** Returns a string if the bytes are UTF-8, and otherwise a Buffer. */
export function textOfBytes(bytes: ByteString): StringOrBytes {
  const text = fromByteString(bytes);
  return text === bytes || toByteString(text) === bytes ? text : byteStringToBytes(bytes);
}

export function bytesOfText(text: StringOrBytes | Uint8Array): ByteString {
  return typeof text === 'string' ? toByteString(text) : bytesToByteString(text);
}

/** The property name for a key or a field. */
export function toPropertyName(text: StringOrBytes): string {
  if (typeof text === 'string') return text;
  return bytesToByteString(text).replace(NOT_ASCII, (bytes) =>
    bytes.length > 1 ? fromByteString(bytes) : String.fromCharCode(ESCAPE_BASE + bytes.charCodeAt(0)),
  );
}

/** The inverse of toPropertyName(). Returns null if the name has a lone surrogate that stands for no byte. */
export function fromPropertyName(name: string): StringOrBytes | null {
  if (!LONE_SURROGATE.test(name)) return name;
  let bytes = '';
  // The surrogates are at the odd indexes.
  for (const [index, part] of name.split(LONE_SURROGATE).entries()) {
    const byte = part.charCodeAt(0) - ESCAPE_BASE;
    if (index % 2 === 0) bytes += toByteString(part);
    else if (byte >= 0x80 && byte <= 0xff) bytes += String.fromCharCode(byte);
    else return null;
  }
  return textOfBytes(bytes);
}
