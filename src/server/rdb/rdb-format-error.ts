/** The errors that reading malformed RDB data throws. */

export class RdbFormatError extends Error {
  override readonly name = 'RdbFormatError';
}

/** Redis would load the value, so RESTORE says why a built-in node does not. */
export class UnsupportedValueError extends RdbFormatError {}

/** Fatal in Redis, even in DEBUG RELOAD. */
export class DuplicateKeyError extends RdbFormatError {}
