// Errors of the hash commands: t_hash.c.
import { asCString, type ByteString } from '../byte-string.js';
import { ErrorReply } from '../reply.js';

export const HASH_VALUE_NOT_AN_INTEGER = new ErrorReply('ERR hash value is not an integer');
export const HASH_VALUE_NOT_A_FLOAT = new ErrorReply('ERR hash value is not a float');
export const INCREMENT_NAN_OR_INFINITY = new ErrorReply('ERR value is NaN or Infinity');

// Hash field expiry, in Redis's wording
export const NEGATIVE_EXPIRE_TIME = new ErrorReply('ERR invalid expire time, must be >= 0');
export const MISSING_EXPIRE_TIME = new ErrorReply('ERR missing expire time');
export const FIELDS_MISPLACED = new ErrorReply(
  'ERR Mandatory argument FIELDS is missing or not at the right position',
);
export const FIELDS_MISSING = new ErrorReply('ERR missing FIELDS argument');
export const FIELDS_REPEATED = new ErrorReply('ERR FIELDS keyword specified multiple times');
export const FIELDS_TOO_SHORT = new ErrorReply(
  'ERR FIELDS requires at least numfields and one field argument',
);
export const FIELD_COUNT_NOT_POSITIVE = new ErrorReply('ERR Number of fields must be a positive integer');
export const FIELD_COUNT_TOO_SMALL = new ErrorReply('ERR Parameter `numFields` should be greater than 0');
export const FIELD_COUNT_INVALID = new ErrorReply('ERR invalid number of fields');
export const FIELD_COUNT_DIFFERS = new ErrorReply(
  'ERR The `numfields` parameter must match the number of arguments',
);
export const TOO_FEW_FIELDS = new ErrorReply('ERR wrong number of arguments');
export const SEVERAL_CONDITIONS = new ErrorReply('ERR Multiple condition flags specified');
export const SEVERAL_FIELD_CONDITIONS = new ErrorReply(
  'ERR Only one of FXX or FNX arguments can be specified',
);
export const UNSUPPORTED_ARGUMENT = new ErrorReply('ERR unknown argument');

/** @param last the option that the command accepts besides the expiry times. */
export function severalExpireTimes(last: 'PERSIST' | 'KEEPTTL'): ErrorReply {
  return new ErrorReply(`ERR Only one of EX, PX, EXAT, PXAT or ${last} arguments can be specified`);
}

/** `argument` as the client spelled it. */
export function unknownArgument(argument: ByteString): ErrorReply {
  return new ErrorReply(`ERR unknown argument: ${asCString(argument)}`);
}

/** Valkey's error for a wrong numfields. */
export const FIELD_COUNT_MISMATCH = new ErrorReply(
  'ERR numfields should be greater than 0 and match the provided number of fields',
);
