/** Why a function library cannot be loaded. The message is sent to the client. */
export class LibraryError extends Error {
  override readonly name = 'LibraryError';
}
