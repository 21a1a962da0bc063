/** A test may stub node:fs, or replace what is below it with mock-fs. The guard and `run` need the real files, which other processes see. */
import { readSync, writeSync } from 'node:fs';
import { createRequire } from 'node:module';
import { withoutMockFs } from './internals/binding.js';
import { unstubbedFs } from './unstubbed-fs.js';

const unstubbed = unstubbedFs(createRequire('/')('node:fs'));

export function withRealFiles<Result>(run: () => Result): Result {
  return withoutMockFs(() => unstubbed(run));
}

/** These two run for each jump of the clock. They are saved by value, so no stub has to be set aside. */
export const realReadSync = pastMockFs(readSync);
export const realWriteSync = pastMockFs(writeSync);

function pastMockFs<Call extends (...args: never[]) => number>(call: Call): Call {
  return ((...args) => withoutMockFs(() => call(...args))) as Call;
}
