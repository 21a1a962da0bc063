/** Node.js ignores the NODE_OPTIONS of an --env-file if the variable is set, and the guard sets it. So the guard passes them on itself. */
import { resolve } from 'node:path';
import * as util from 'node:util';
import { warnOnce } from '../guard/warnings.js';
import { type Command, commandOf, nameOfProgram, startOf } from './commands.js';

const FLAG = /^--env-file(?:-if-exists)?(?:=(.*))?$/s;
/** One program of a shell's script, with its variables and arguments. */
const STEP = /(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^;&|()`\n"'\\])+/gs;
const KEYWORDS = /^\s*(?:(?:if|then|else|do|time)\s+)*/;
const MAX_FILE_BYTES = 1 << 20;

/** The NODE_OPTIONS in the files of a command that is one call of Node.js. */
export function optionsInEnvFiles({ steps, folder }: Command): string | undefined {
  const [program, ...args] = steps[0] ?? [];
  const isNode = steps.length === 1 && /^node(js)?[\d.]*$/.test(nameOfProgram(String(program)));
  return isNode ? optionsIn(args, folder) : undefined;
}

/** Puts them before each call of Node.js in a script of several programs. */
export function withOptionsOfEnvFiles(script: string, folder: string): string {
  const isUnclear = process.platform === 'win32' || /NODE_OPTIONS=|<<|\b(cd|pushd)\s/.test(script);
  if (isUnclear || !script.includes('--env-file')) return script;
  return script.replace(STEP, (step) => {
    const options = optionsInEnvFiles(commandOf('sh', ['sh', '-c', step], folder));
    if (options === undefined) return step;
    return step.replace(KEYWORDS, (start) => `${start}NODE_OPTIONS='${options.replaceAll("'", "'\\''")}' `);
  });
}

/** Call it in a process that has got no NODE_OPTIONS but those of the guard. */
export function warnOfIgnoredOptions(): void {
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
    const bytes = startOf(resolve(folder, String(flag[1] ?? args[index + 1])), MAX_FILE_BYTES);
    options = Object(util.parseEnv?.(Buffer.from(bytes, 'latin1').toString())).NODE_OPTIONS ?? options;
  }
  return options || undefined;
}
