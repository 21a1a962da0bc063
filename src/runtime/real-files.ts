/** mock-fs replaces the file system below node:fs. The guard needs the real one, since that is what child processes see. */
import { binding } from './catalogue.js';

/** mock-fs 5 diverts the calls of this object while it has the property. */
let files: { _mockedBinding?: unknown } | undefined;

export function withRealFiles<Result>(run: () => Result): Result {
  files ??= binding('fs') ?? {};
  const mock = files._mockedBinding;
  if (mock === undefined) return run();
  files._mockedBinding = undefined;
  try {
    return run();
  } finally {
    files._mockedBinding = mock;
  }
}
