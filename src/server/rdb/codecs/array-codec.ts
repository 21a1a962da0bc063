/** Arrays in RDB data (type 28): the element count, the insert cursor if there is one, then index, tag and value of each element. */
import { ArrayValue, MAX_ARRAY_INDEX } from '../../keyspace/values/array-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { parseInteger } from '../../resp/integer.js';
import { formatDouble } from '../../resp/number-format.js';
import { RdbFormatError } from '../rdb-format-error.js';
import type { RdbReader } from '../rdb-reader.js';
import type { RdbWriter } from '../rdb-writer.js';

const TAG = { string: 0, integer: 1, double: 2, shortString: 3 } as const;
const LONGEST_SHORT_STRING = 7;
/** An integer is written with the integer tag only if it fits into 62 bits. */
const INTEGER_LIMIT = 2n ** 61n;
const bits = new DataView(new ArrayBuffer(8));

export function readArray(reader: RdbReader, sliceSize: number): ArrayValue | null {
  const array = new ArrayValue(sliceSize);
  const count = reader.count(3);
  const hasCursor = reader.len();
  if (hasCursor > 1) throw new RdbFormatError('Invalid array insert index flag');
  if (hasCursor === 1) array.cursor = readIndex(reader) + 1n;
  for (let left = count; left > 0; left--) array.set(readIndex(reader), readElement(reader));
  return count === 0 ? null : array;
}

export function writeArray(array: ArrayValue, writer: RdbWriter): void {
  writer.len(array.size);
  writer.len(array.cursor === 0n ? 0 : 1);
  if (array.cursor !== 0n) writer.length64(array.cursor - 1n);
  for (const [index, value] of array.entries()) {
    writer.length64(index);
    writeElement(writer, value);
  }
}

/** The element's numeric value if Redis stores it as a double; otherwise null. */
export function storedDouble(value: ByteString): number | null {
  if (!/^-?\d{1,30}\.\d{1,30}$/.test(value)) return null;
  const number = Number(value);
  bits.setFloat64(0, number);
  return (bits.getUint8(7) & 3) === 0 && textOfDouble(number) === value ? number : null;
}

function readIndex(reader: RdbReader): bigint {
  const index = reader.length64();
  if (index > MAX_ARRAY_INDEX) throw new RdbFormatError('Invalid array index');
  return index;
}

function readElement(reader: RdbReader): ByteString {
  const tag = reader.len();
  if (tag === TAG.integer) return String(reader.int64LE());
  if (tag === TAG.double) return textOfDouble(reader.doubleLE());
  if (tag === TAG.string || tag === TAG.shortString) return reader.string();
  throw new RdbFormatError(`Unknown array element tag ${tag}`);
}

function writeElement(writer: RdbWriter, value: ByteString): void {
  const integer = parseInteger(value);
  const double = storedDouble(value);
  if (integer !== null && integer >= -INTEGER_LIMIT && integer < INTEGER_LIMIT) {
    writer.len(TAG.integer);
    writer.int64LE(integer);
  } else if (double !== null) {
    writer.len(TAG.double);
    writer.doubleLE(double);
  } else {
    writer.len(value.length <= LONGEST_SHORT_STRING ? TAG.shortString : TAG.string);
    writer.string(value);
  }
}

function textOfDouble(number: number): ByteString {
  const text = formatDouble(number);
  return /^-?\d+$/.test(text) ? `${text}.0` : text;
}
