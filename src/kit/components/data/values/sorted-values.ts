/** Puts the parts of a value in an order that does not depend on the release, the encoding or the seed. */
import type { FieldValuePair } from '../../../../api/data/entry.js';
import { type StringOrBytes, textOfBytes } from '../../../../api/data/text.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';

export type BytePair = readonly [name: ByteString, value: ByteString];

export function sortedMembers(members: Iterable<ByteString>): StringOrBytes[] {
  return [...members].sort().map(textOfBytes);
}

/** Sorts the array of a hash's fields in place. */
export function sortedFields(fields: BytePair[]): FieldValuePair[] {
  return fields.sort((one, other) => (one[0] < other[0] ? -1 : 1)).map(toTextPair);
}

export function toTextPair([name, value]: BytePair): FieldValuePair {
  return [textOfBytes(name), textOfBytes(value)];
}

/** Whether Redis keeps a score of -0 depends on the release and the encoding, so it is always shown as 0. */
export function scoredMember(member: ByteString, score: number): [StringOrBytes, number] {
  return [textOfBytes(member), score === 0 ? 0 : score];
}
