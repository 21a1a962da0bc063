// Errors of the vector set commands.
import { asCString, type ByteString } from '../../resp/byte-string.js';
import { ErrorReply } from '../../resp/reply.js';

export const INVALID_VECTOR = new ErrorReply('ERR invalid vector specification');
export const INVALID_ELEMENT_OPTION = new ErrorReply('ERR invalid option after element');
export const INVALID_VECTOR_OPTION = new ErrorReply('ERR invalid option');
export const VECTOR_KEY_MISSING = new ErrorReply('ERR key does not exist');
export const ELEMENT_MISSING = new ErrorReply('ERR element not found in set');
export const QUANTIZATION_DIFFERS = new ErrorReply(
  'ERR asked quantization mismatch with existing vector set',
);
export const M_VALUE_MISMATCH = new ErrorReply('ERR asked M value mismatch with existing vector set');
export const PROJECTION_MISSING = new ErrorReply(
  'ERR cannot add projection to existing set without projection',
);
export const VSIM_SYNTAX = new ErrorReply('ERR syntax error in VSIM command');
export const RANDOM_COUNT_NOT_AN_INTEGER = new ErrorReply('ERR COUNT value is not an integer');
export const INVALID_RANGE_COUNT = new ErrorReply('ERR invalid COUNT value');
export const INVALID_RANGE_START = new ErrorReply('ERR invalid start range format');
export const INVALID_RANGE_END = new ErrorReply('ERR invalid end range format');
export const RANGE_SIGNS_MISPLACED = new ErrorReply(
  "ERR '-' can only be used as first argument, '+' only as second",
);

export function invalidVectorOption(option: string): ErrorReply {
  return new ErrorReply(`ERR invalid ${option}`);
}

export function dimensionMismatch(given: number, expected: number): ErrorReply {
  return new ErrorReply(`ERR Vector dimension mismatch - got ${given} but set has ${expected}`);
}

export function inputDimensionMismatch(given: number, expected: number): ErrorReply {
  return new ErrorReply(
    `ERR Input dimension mismatch for projection - got ${given} but projection expects ${expected}`,
  );
}

export function filterSyntaxError(near: ByteString): ErrorReply {
  return new ErrorReply(`ERR syntax error in FILTER expression near: ${asCString(near)}`);
}
