/** Idempotent ids of entries: given by the producer, or derived from the content (IDMPAUTO). */
import { type ByteString, byteStringToBytes, bytesToByteString } from '../../resp/byte-string.js';
import { sha256 } from '../../structures/sha.js';
import type { IdempotencyOption } from './trim-arguments.js';

/** IDMPAUTO ids have Redis's length, but use another hash. They show only in serialized data, such as RDB files. */
const NAME_BYTES = 16;

/** @param pairs alternating fields and values. The order of the pairs does not matter. */
export function idempotentIdOf(
  { producer, name }: IdempotencyOption,
  pairs: readonly ByteString[],
): { readonly producer: ByteString; readonly name: ByteString } {
  return { producer, name: name ?? nameOfContent(pairs) };
}

function nameOfContent(pairs: readonly ByteString[]): ByteString {
  const sum = new Uint8Array(NAME_BYTES);
  for (let index = 0; index < pairs.length; index += 2) {
    const [field = '', value = ''] = pairs.slice(index, index + 2);
    const hash = sha256(byteStringToBytes(`${field.length}:${field}${value}`));
    for (let at = 0; at < NAME_BYTES; at++) sum[at] = (sum[at]! + hash[at]!) & 255;
  }
  return bytesToByteString(sum);
}
