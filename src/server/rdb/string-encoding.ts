/** How lengths and encoded strings begin in RDB data (rdb.h). The upper two bits of the first byte tell the kind. */

/**
 * If both upper bits are set, an encoded string follows instead of a length. The lower six bits name the encoding.
 */
export const ENCODED_STRING_MASK = 0xc0;
export const LENGTH_32 = 0x80;
export const LENGTH_64 = 0x81;

export const INT8 = 0;
export const INT16 = 1;
export const INT32 = 2;
export const LZF = 3;
