/** Fails the running test file from code that belongs to no test or hook. */
import { threadGlobals } from '../runtime/thread.js';
import { warn } from '../runtime/warning.js';
import { stateOfJest } from './jest-state.js';

interface VitestFile {
  result?: { state?: string; errors?: unknown[] };
}

/** @param vitestFile the task of the test file, in vitest. */
export function failFile(error: Error, vitestFile: object | undefined): void {
  const { result } = (vitestFile ?? {}) as VitestFile;
  const jest = stateOfJest();
  if (result !== undefined) {
    const { name, message, stack } = error;
    result.errors = [...(result.errors ?? []), { name, message, stack }];
    result.state = 'fail';
  } else if (jest !== undefined) jest.unhandledErrors.push(error);
  else failProcess(error);
}

/** An uncaught error would cut short the cleanups of Mocha and node:test. */
function failProcess({ message }: Error): void {
  const { process } = threadGlobals;
  const fail = (): void => {
    process.exitCode ||= 1;
  };
  warn(`${message}\nThis fails the run.`);
  // Mocha sets the code in a listener that it adds after its tests.
  process.once('exit', fail).once('beforeExit', () => process.once('exit', fail));
}
