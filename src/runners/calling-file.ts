/** Tells which test file has made a call, by a name that is the same on every machine. */
import { existsSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { foldersUpFrom } from '../base/folders.js';
import { captureCallSites, isUserlandFrame } from '../runtime/call-sites.js';
import { jestTestPath } from './jest-state.js';
import { vitestWorker } from './vitest-worker.js';

/**
 * The number of stack frames to capture: enough to get from a start function through the user's helpers to
 * the test.
 */
const FRAMES = 50;

/** The file that has defined the hook which is being called. Only the runner is on the stack of that call. */
let fileOfHook: string | undefined;
const names = new Map<string, string>([['', '']]);

/** Returns the path of the test file that is calling, or '' if no user code is on the stack. */
export function callingFile(): string {
  return vitestWorker()?.filepath ?? jestTestPath() ?? fileOfHook ?? outermostUserFile();
}

/** Wraps `hook` so that callingFile() returns the current file in it, until its first `await`. */
export function boundToCallingFile<Result>(hook: () => Result): () => Result {
  const file = callingFile();
  return () => {
    fileOfHook = file;
    try {
      return hook();
    } finally {
      fileOfHook = undefined;
    }
  };
}

/** A file's path within its package, which depends neither on the checkout nor on the working directory. */
export function packageRelativePath(file: string): string {
  const name = names.get(file) ?? pathInPackage(file);
  names.set(file, name);
  return name;
}

function pathInPackage(file: string): string {
  const folder = foldersUpFrom(dirname(file))
    .slice(0, -1)
    .find((one) => existsSync(join(one, 'package.json')));
  return folder === undefined ? basename(file) : relative(folder, file).replaceAll('\\', '/');
}

function outermostUserFile(): string {
  const file = captureCallSites(outermostUserFile, FRAMES)
    .filter(isUserlandFrame)
    .map((site) => site.getFileName() ?? '')
    .findLast((name) => !/[\\/]node_modules[\\/]/.test(name));
  return file?.startsWith('file:') ? fileURLToPath(file) : (file ?? '');
}
