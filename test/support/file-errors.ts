import { vitestWorker } from '../../src/runners/vitest-worker.js';

/** Takes back the errors with which the package has failed this test file. @returns their messages. */
export function takeFileErrors(): string[] {
  const { result } = Object(vitestWorker()?.current).file;
  const { errors = [] } = result;
  Object.assign(result, { state: 'run', errors: undefined });
  return errors.map(({ message }: Error) => message);
}
