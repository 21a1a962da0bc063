/** A file of this package may first be needed in a test that has stubbed fs.readFileSync(), which require() uses too. */

/** Call it before the tests. @returns a function that runs `load` with the fs.readFileSync() of that time. */
export function unstubbedReads(fs: { readFileSync: unknown }): <Result>(load: () => Result) => Result {
  const value = fs.readFileSync;
  return (load) => {
    const stub = Object.getOwnPropertyDescriptor(fs, 'readFileSync');
    if (stub?.configurable !== true || fs.readFileSync === value) return load();
    Object.defineProperty(fs, 'readFileSync', { value, writable: true });
    try {
      return load();
    } finally {
      Object.defineProperty(fs, 'readFileSync', stub);
    }
  };
}
