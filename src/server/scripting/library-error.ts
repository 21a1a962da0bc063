/** Why a function library cannot be loaded. The message goes to the client or the log. */
export class LibraryError extends Error {
  override readonly name = 'LibraryError';
}
