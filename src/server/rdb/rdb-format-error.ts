/** The errors thrown for malformed RDB data. */

export class RdbFormatError extends Error {
  override readonly name = 'RdbFormatError';
}

/** A value that Redis would load but a built-in node cannot. RESTORE replies with the reason. */
export class UnsupportedValueError extends RdbFormatError {}

/** A key occurs twice. This is fatal in Redis, even in DEBUG RELOAD without MERGE. */
export class DuplicateKeyError extends RdbFormatError {}
