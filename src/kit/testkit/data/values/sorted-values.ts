/** Puts the parts of a value in an order that does not depend on the release, the encoding or the seed. */
import type { Pair } from '../../../../api/data/entry.js';
import { type Text, textOfBytes } from '../../../../api/data/text.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';

export type BytePair = readonly [name: ByteString, value: ByteString];

export function sortedMembers(members: Iterable<ByteString>): Text[] {
  return [...members].sort().map(textOfBytes);
}

/** Sorts the array of a hash's fields in place. */
export function sortedFields(fields: BytePair[]): Pair[] {
  return fields.sort((one, other) => (one[0] < other[0] ? -1 : 1)).map(pairOf);
}

export function pairOf([name, value]: BytePair): Pair {
  return [textOfBytes(name), textOfBytes(value)];
}

/** Whether Redis keeps a score of -0 depends on the release and the encoding, so it is always shown as 0. */
export function scoredMember(member: ByteString, score: number): [Text, number] {
  return [textOfBytes(member), score === 0 ? 0 : score];
}
