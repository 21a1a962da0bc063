/** Creates files with the umask of the process that a server appears to be. @param mask undefined keeps that of this process. */
export function withUmask<Result>(mask: number | undefined, create: () => Result): Result {
  if (mask === undefined) return create();
  const own = process.umask(mask);
  try {
    return create();
  } finally {
    process.umask(own);
  }
}
