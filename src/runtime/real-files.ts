/** A test may stub node:fs, or replace what is below it with mock-fs. The guard and `run` need the real files, which other processes see. */
import { readSync, writeSync } from 'node:fs';
import { createRequire } from 'node:module';
import { binding } from './catalogue.js';
import { unstubbedFs } from './unstubbed-fs.js';

const unstubbed = unstubbedFs(createRequire('/')('node:fs'));

/** mock-fs 5 diverts the calls of this object while it has the property. */
let files: { _mockedBinding?: unknown } | undefined;

export function withRealFiles<Result>(run: () => Result): Result {
  return withoutMockFs(() => unstubbed(run));
}

/** These two run for each jump of the clock. They are saved by value, so no stub has to be set aside. */
export const readReal = pastMockFs(readSync);
export const writeReal = pastMockFs(writeSync);

function pastMockFs<Call extends (...args: never[]) => number>(call: Call): Call {
  return ((...args) => withoutMockFs(() => call(...args))) as Call;
}

function withoutMockFs<Result>(run: () => Result): Result {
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
