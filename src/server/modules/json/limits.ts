/** The limits that keep one command from exhausting the stack or the heap. docs/differences.md states them. */

/** The nesting limit for arrays and objects in a document, and for filters and parentheses in a path. */
export const MAX_JSON_DEPTH = 128;
/** The maximum length of JSON text to parse. */
export const MAX_TEXT_BYTES = 64 * 2 ** 20;
/** The limit on the estimated memory of a document, and of all values in one reply. */
export const MAX_DOCUMENT_BYTES = 256 * 2 ** 20;
export const MAX_PATH_BYTES = 2 ** 20;
/** The maximum number of values that evaluating one path may visit. */
export const MAX_PATH_VISITS = 10_000_000;

export const TOO_DEEP = 'ERR recursion limit exceeded';
export const TEXT_TOO_LONG = 'ERR JSON text is longer than 64 MB: store it in parts';
export const DOCUMENT_TOO_LARGE = 'ERR JSON document would take more than 256 MB: split it over several keys';
export const REPLY_TOO_LARGE = 'ERR JSON reply would take more than 256 MB: use a narrower path';
export const PATH_TOO_LONG = 'ERR JSON path is longer than 1 MB';
export const TOO_MANY_VISITS = 'ERR JSON path visits more than 10 million values: use a narrower path';
