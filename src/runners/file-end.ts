/** Tells when the test file that is being loaded has ended, also if none of its hooks runs. */
import { afterJestFile, subscribeToJestEvents } from './jest.js';
import { vitestWorker } from './vitest-worker.js';

interface VitestTask {
  readonly file?: VitestTask;
  readonly mode?: string;
  readonly result?: { readonly duration?: number };
}

/**
 * @param onEnd is called at the end of a Jest file, whose sandbox stays in memory for as long as a patch refers to it.
 * @returns a function that says whether the file has ended. It is undefined if that cannot be known, as in
 * Mocha, which loads all files first, and in Jest 29.
 */
export function watchFileEnd(onEnd: () => void): (() => boolean) | undefined {
  if (vitestWorker() !== undefined) {
    const currentFile = (): VitestTask | undefined =>
      (vitestWorker()?.current as VitestTask | undefined)?.file;
    const file = currentFile();
    if (file === undefined || file.result !== undefined) return undefined;
    return () => currentFile() !== file || file.mode === 'skip' || file.result?.duration !== undefined;
  }
  if (subscribeToJestEvents()) {
    let hasEnded = false;
    afterJestFile.add(() => {
      hasEnded = true;
      onEnd();
      return Promise.resolve();
    });
    return () => hasEnded;
  }
  // node:test gives each file a process.
  return process.env['NODE_TEST_CONTEXT'] === undefined ? undefined : () => false;
}
