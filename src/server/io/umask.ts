/**
 * Creates files under a given umask, for a server that shares this process but has a umask of its own.
 * @param mask undefined keeps the current umask.
 */
export function withUmask<Result>(mask: number | undefined, create: () => Result): Result {
  if (mask === undefined) return create();
  const own = process.umask(mask);
  try {
    return create();
  } finally {
    process.umask(own);
  }
}
