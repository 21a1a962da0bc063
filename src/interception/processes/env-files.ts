/**
 * Passes on the NODE_OPTIONS of an --env-file. Node.js ignores them if that variable is already set, as it is
 * for our preload script.
 */

import { resolve } from 'node:path';
import * as util from 'node:util';
import { warnOnce } from '../../runtime/warn-once.js';
import type { CommandLineEdit } from '../../shell/edits.js';
import type { ProgramCall } from '../../shell/program-call.js';
import { type PreloadPaths, withPreload } from './preload.js';
import { NODE_PROGRAM_NAME, readFileStart } from './program-paths.js';

const FLAG = /^--env-file(?:-if-exists)?(?:=(.*))?$/s;
const MAX_FILE_BYTES = 1 << 20;

/**
 * Returns the NODE_OPTIONS that a command such as `node --env-file=.env app.js` has in its env files. The
 * result is undefined unless the command is a single call of Node.js.
 */
export function nodeOptionsInEnvFiles([step, other]: readonly ProgramCall[]): string | undefined {
  return step && !other && NODE_PROGRAM_NAME.test(step.name) ? optionsIn(step.words, step.folder) : undefined;
}

/** Returns edits that set the NODE_OPTIONS from an --env-file before each call of Node.js in a script. */
export function envFileEdits(steps: readonly ProgramCall[], preloadPaths: PreloadPaths): CommandLineEdit[] {
  if (steps.some(({ assignments, file }) => !file && assignments.some(({ name }) => name === 'NODE_OPTIONS')))
    return [];
  return steps.flatMap((step) => {
    const options = nodeOptionsInEnvFiles([step]);
    return options === undefined
      ? []
      : step.assignBefore({ NODE_OPTIONS: withPreload(preloadPaths, options) });
  });
}

/**
 * Warns if Node.js has ignored the NODE_OPTIONS in an --env-file. Call it only if this package's preload is
 * the only flag in NODE_OPTIONS.
 */
export function warnOfIgnoredNodeOptions(): void {
  if (optionsIn(process.execArgv, '') !== undefined)
    warnOnce(
      'Node.js has ignored the NODE_OPTIONS in the --env-file of this process, because the redirects use that variable too. Put those flags on the command line of node.',
    );
}

function optionsIn(args: readonly string[], folder: string): string | undefined {
  let options: string | undefined;
  for (const [index, arg] of args.entries()) {
    if (arg === '--') break;
    const flag = FLAG.exec(arg);
    if (flag === null) continue;
    const bytes = readFileStart(resolve(folder, String(flag[1] ?? args[index + 1])), MAX_FILE_BYTES);
    options = Object(util.parseEnv?.(Buffer.from(bytes, 'latin1').toString())).NODE_OPTIONS ?? options;
  }
  return options || undefined;
}
