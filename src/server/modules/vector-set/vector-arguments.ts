/** Vectors as clients write them: `FP32 blob` or `VALUES num value ...`. */
import { keywordAt } from '../../commands/keywords.js';
import { type ByteString, byteStringToBytes } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import { parseInteger } from '../../resp/integer.js';

export interface ParsedVector {
  readonly values: Float32Array;
  /** The position of the next argument. */
  readonly end: number;
}

const FLOAT_BYTES = 4;
const MAX_DIMENSIONS = 65_536;

/** Parses the vector at argv[start]; null if it is missing or invalid. */
export function parseVector(argv: readonly ByteString[], start: number): ParsedVector | null {
  const format = keywordAt(argv, start);
  const first = argv[start + 1];
  if (first === undefined) return null;
  if (format === 'fp32') {
    const dimensions = first.length / FLOAT_BYTES;
    if (!Number.isInteger(dimensions) || dimensions === 0 || dimensions > MAX_DIMENSIONS) return null;
    const bytes = byteStringToBytes(first);
    const values = Float32Array.from({ length: dimensions }, (_, index) =>
      bytes.readFloatLE(index * FLOAT_BYTES),
    );
    return { values, end: start + 2 };
  }
  if (format !== 'values') return null;
  const count = parseInteger(first);
  const end = start + 2 + Number(count);
  if (count === null || count <= 0 || count > MAX_DIMENSIONS || end > argv.length) return null;
  const values = new Float32Array(Number(count));
  for (let index = 0; index < values.length; index++) {
    const value = parseDouble(argv[start + 2 + index] as ByteString);
    if (value === null) return null;
    values[index] = value;
  }
  return { values, end };
}
