// Errors of the string commands: t_string.c.
import { ErrorReply } from '../reply.js';

export const STRALGO_STRINGS_TWICE = new ErrorReply('ERR Either use STRINGS or KEYS');
export const STRALGO_WITHOUT_STRINGS = new ErrorReply(
  'ERR Please specify two strings: STRINGS or KEYS options are mandatory',
);
export const LCS_NEEDS_STRINGS = new ErrorReply('ERR The specified keys must contain string values');
export const LCS_LENGTH_AND_INDEXES = new ErrorReply(
  'ERR If you want both the length and indexes, please just use IDX.',
);
export const LCS_TABLE_TOO_BIG = new ErrorReply(
  'ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len',
);

// MSETEX: Redis and Valkey word these differently
export const INVALID_KEY_COUNT = new ErrorReply('ERR invalid numkeys value');
export const INVALID_KEY_COUNT_OR_RANGE = new ErrorReply('ERR invalid numkeys value or out of range');
export const WRONG_PAIR_COUNT = new ErrorReply('ERR wrong number of key-value pairs');

// Conditions on the current value
export const DIGEST_LENGTH = new ErrorReply('ERR must be exactly 16 hexadecimal characters');
export const DELEX_NEEDS_STRING = new ErrorReply(
  'ERR Key should be of string type if conditions are specified',
);
export const DELEX_CONDITION = new ErrorReply('ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE');
