/** What the command line of a child says about its part in the tree. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type SpawnOptions, variablesOf } from '../guard/children.js';
import { commandOf, nameOfProgram, runsOnlyNode } from '../guard/commands.js';
import { hasPermissionModel } from '../guard/preload.js';
import type { Child } from './protocol.js';

/** Programs and words of shells that never connect to Redis. */
const HARMLESS =
  /^(\[|:|awk|cat|cd|chmod|cp|cut|date|do|done|echo|else|esbuild|exit|export|false|fi|find|getconf|git|grep|head|kill|ldd|ln|ls|mkdir|mv|npm|npx|pgrep|pnpm|printf|ps|pwd|rm|sed|set|sleep|sort|tail|tar|taskkill|tee|test|then|touch|tr|true|uname|uniq|unset|wait|watchman|wc|which|yarn|(redis|valkey)-(server|sentinel).*)$/;
/** In a script, these start programs that run at the same time. */
const CONCURRENT = /(?<![&>])&(?![&>])|(?<!\|)\|(?!\|)/;
const REDIRECTION = /^\d?[<>]/;
const INCLUDES = /^(\.|source|eval)$/;

export interface Program extends Pick<Child, 'name' | 'waitsFor'> {
  /** The names of those among its programs that have no redirects, and may connect to Redis. */
  readonly uncovered: readonly string[];
  readonly isNode: boolean;
}

export function programOf(options: SpawnOptions): Program {
  const variables = variablesOf(options);
  const command = commandOf(options.file, options.args, options.cwd ?? '');
  const nameOf = ([program = '']: readonly string[]): string => nameOfProgram(program);
  const others = command.steps.filter((words) => !runsOnlyNode({ ...command, steps: [words] }, variables));
  const script = options.args[command.scriptAt];
  const isSequential = script === undefined || !CONCURRENT.test(script);
  const isRestricted = hasPermissionModel([...options.args, variables['NODE_OPTIONS'] ?? '']);
  const isNode = others.length === 0 && !isRestricted;
  // With pnpm, and on Windows, a shell script starts each tool of a package.
  const folders = (variables['PATH'] ?? variables['Path'] ?? '')
    .split(delimiter)
    .filter((one) => one.endsWith('.bin'));
  const isTool = (name: string): boolean => folders.some((folder) => existsSync(join(folder, name)));
  // A shell may become its last program, or read a script into itself. Node.js can then be its child while it does something else.
  const staysShell =
    script !== undefined &&
    (process.platform === 'win32' ||
      others.every((words) =>
        words === command.steps.at(-1) ? isTool(nameOf(words)) : !INCLUDES.test(words[0] ?? ''),
      ));
  return {
    name: nameOf(others[0] ?? command.steps[0] ?? [options.file]),
    waitsFor: isSequential && isNode ? 'any' : isSequential && staysShell ? 'child' : 'none',
    uncovered: others
      .filter(([word = '']) => !REDIRECTION.test(word))
      .map(nameOf)
      .filter((name) => !HARMLESS.test(name) && !isTool(name)),
    isNode,
  };
}
