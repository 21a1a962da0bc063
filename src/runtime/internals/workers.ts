/** The message with which the constructor of a worker thread tells the thread what to run: lib/internal/worker.js, 20 to 24. */
import { pathToFileURL } from 'node:url';
import { Script } from 'node:vm';

export interface WorkerStartMessage {
  /** A path, or what `doEval` says. */
  readonly filename: string;
  readonly doEval: unknown;
  readonly argv?: readonly string[] | undefined;
}

/** The threads that Node.js starts for itself do not count. */
export function isWorkerStartMessage(message: unknown): message is WorkerStartMessage {
  if (typeof message !== 'object' || message === null || !Object.hasOwn(message, 'publicPort')) return false;
  const { type, filename, doEval } = message as WorkerStartMessage & { readonly type: unknown };
  return type === 'loadScript' && typeof filename === 'string' && doEval !== 'internal';
}

/** What has to stay at the start of a script: a hashbang, and "use strict" behind any comments. */
const PROLOGUE = /^(#!.*\n)?((\s|\/\/.*\n|\/\*([^*]|\*(?!\/))*\*\/)*('use strict'|"use strict"))?/;

/**
 * @param preload a CommonJS file.
 * @param starter a file that loads it, and then runs the file that its first argument names.
 * @returns a message that makes the thread load `preload` first; undefined for a kind of script that is not known.
 */
export function withPreloadModule(
  start: WorkerStartMessage,
  preload: string,
  starter: string,
): WorkerStartMessage | undefined {
  const { filename, doEval, argv = [] } = start;
  const imported = `import ${JSON.stringify(pathToFileURL(preload).href)};`;
  if (doEval === false) return { ...start, filename: starter, argv: [filename, ...argv] };
  if (doEval === 'module') return { ...start, filename: imported + filename };
  if (doEval === 'data-url') {
    const code = `${imported}import ${JSON.stringify(filename)};`;
    return { ...start, filename: `data:text/javascript,${encodeURIComponent(code)}` };
  }
  if (doEval !== 'classic') return undefined;
  const path = JSON.stringify(preload);
  const required = `(process.getBuiltinModule ?? require)('node:module').createRequire(${path})(${path});`;
  const prologue = PROLOGUE.exec(filename)?.[0] ?? '';
  // On the same line, so that the line numbers in a stack trace stay.
  const first = `${prologue};${hasStaticImports(filename) ? imported : required}`;
  return { ...start, filename: first + filename.slice(prologue.length) };
}

/** They run before any statement. */
function hasStaticImports(code: string): boolean {
  if (!/\b(import\s*['"]|(import|export)\b[^;()]*\bfrom\s*['"])/.test(code)) return false;
  try {
    new Script(code);
    return false;
  } catch {
    return true;
  }
}
