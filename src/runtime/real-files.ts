/** A test may stub node:fs, or replace what is below it with mock-fs. The guard needs the real files, which child processes see. */
import { createRequire } from 'node:module';
import { binding } from './catalogue.js';
import { unstubbedReads } from './unstubbed-reads.js';

const unstubbed = unstubbedReads(createRequire(process.execPath)('node:fs'));

/** mock-fs 5 diverts the calls of this object while it has the property. */
let files: { _mockedBinding?: unknown } | undefined;

export function withRealFiles<Result>(run: () => Result): Result {
  files ??= binding('fs') ?? {};
  const mock = files._mockedBinding;
  if (mock === undefined) return unstubbed(run);
  files._mockedBinding = undefined;
  try {
    return unstubbed(run);
  } finally {
    files._mockedBinding = mock;
  }
}
