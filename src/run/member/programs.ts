/** What the command line of a child says about its part in the tree. */
import { existsSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { keyOf } from '../../kit/addresses/address-book.js';
import { type SpawnOptions, variablesOf } from '../../kit/processes/children.js';
import { isWrapped } from '../../kit/processes/cli-wrappers.js';
import {
  type Command,
  commandOf,
  nameOfProgram,
  pathOf,
  runsOnlyNode,
  scriptRunBy,
  withoutPrefix,
} from '../../kit/processes/commands.js';
import { hasPermissionModel } from '../../kit/processes/preload.js';
import { startsNode } from '../../kit/processes/scripts.js';
import type { Journal } from './journal.js';
import type { Child } from './protocol.js';
import { scriptAt, serversOfScripts } from './script-servers.js';

/** Programs and words of shells that never connect to Redis. */
const HARMLESS =
  /^(\[|:|awk|basename|cat|cd|chmod|cp|cut|date|dirname|do|done|echo|else|esbuild|exit|export|false|fi|find|fuser|getconf|git|grep|head|kill|killall|ldd|ln|ls|lsof|mkdir|mktemp|mv|netstat|npm|npx|pgrep|pidof|pkill|pnpm|printf|ps|pwd|rm|sed|seq|set|sleep|sort|ss|stat|tail|tar|taskkill|tee|test|then|touch|tr|true|uname|uniq|unset|wait|watchman|wc|which|yarn|yes|(redis|valkey)-(server|sentinel).*)$/;
/** Further commands that are built into shells, and start no program. */
const BUILT_IN =
  /^(\[\[|\}|break|case|continue|declare|disown|esac|for|getopts|hash|jobs|let|local|popd|pushd|read|readonly|return|shift|shopt|type|ulimit|umask)$/;
/** A command follows these words of a shell. */
const KEYWORD = /^(!|\{|elif|until|while)$/;
/** In a script, these start programs that run at the same time. */
const CONCURRENT = /(?<![&>])&(?![&>])|(?<!\|)\|(?!\|)/;
/** In a script, these can leave a program running when the script has ended. */
const DETACHING = process.platform === 'win32' ? /\bstart\s/i : /(?<![&<>|])&(?![&>])|\b(setsid|coproc)\s/;
/** A tool of a package is Node.js, or it is not installed. */
const IN_BIN_FOLDER = /(^|[\\/])node_modules[\\/]\.bin[\\/]/;
/** It ends its command after real time. */
const TIMEOUT = /(^|[\s;&|(/])timeout\s+[-\d$]/;
const UNSET = /(?=\s+-u\s)(?<=\benv(?:\s+-\S*(?:\s+\w+)?)*)\s+-u\s+\w+/g;
const REDIRECTION = /^\d?[<>]/;
/** What `$((…))` leaves behind, as in `i+1`. */
const ARITHMETIC = /^\d*$|[+*%]\d+$/;
/** A name that the shell can only look up in the PATH. */
const PLAIN_NAME = /^(?!(source|eval|trap|if|elif|until|while|builtin)$)\w[\w.-]*$/;
const INCLUDES = /^(\.|source|eval)$/;

/** A compiler that stays in the background, and that its library ref()s for each request. */
export const SERVICE = /^esbuild$/;

export interface Program extends Pick<Child, 'name' | 'waitsFor'> {
  /** The names of those among its programs that have no redirects, and may connect to Redis. */
  readonly uncovered: readonly string[];
  readonly isNode: boolean;
  /** It may leave a program running in the background. */
  readonly mayDetach: boolean;
  /** The addresses of the servers that its script files start, as keys of the address book. */
  readonly servers: readonly string[];
  /** The same for the servers that they start only under a condition. */
  readonly possibleServers: readonly string[];
}

/** From now on these addresses are not redirected; that of a possible server only once something listens there. */
export function noteServers(journal: Journal, { servers, possibleServers }: Program): void {
  for (const key of servers)
    journal.append({ kind: 'change', change: { kind: 'own', key, state: 'server', isTaken: false } });
  for (const key of possibleServers)
    journal.append({ kind: 'change', change: { kind: 'own', key, state: 'possible', isTaken: false } });
}

/** Tells the launcher what it has to know of a program that has been started. */
export function noteProgram(journal: Journal, program: Program): void {
  const { name, uncovered, mayDetach } = program;
  noteServers(journal, program);
  for (const other of uncovered) journal.appendOnce({ kind: 'uncovered', name: other });
  if (mayDetach) journal.appendOnce({ kind: 'background', name });
}

export function programOf(options: SpawnOptions): Program {
  const variables = variablesOf(options);
  const line = options.args.join(' ');
  const command = withInnerScripts(commandOf(options.file, withoutUnsets(options.args), options.cwd ?? ''));
  const nameOf = ([program = '']: readonly string[]): string => nameOfProgram(program);
  // The guard puts the variable back if it sees that the command starts Node.js.
  const dropsGuard = /\benv\s.*-u\s+NODE_OPTIONS/.test(line) && !startsNode(line);
  const isOther = (words: Command['steps'][number]): boolean =>
    dropsGuard || !runsOnlyNode({ ...command, steps: [words] }, variables);
  const others = command.steps.filter(isOther);
  const script = options.args[command.scriptAt];
  const hasTimeout = TIMEOUT.test(script ?? (nameOfProgram(options.file) === 'timeout' ? line : ''));
  const isSequential = !hasTimeout && !command.hasInner && (script === undefined || !CONCURRENT.test(script));
  const isRestricted = hasPermissionModel([...options.args, variables['NODE_OPTIONS'] ?? '']);
  const isNode = others.length === 0 && !isRestricted;
  // With pnpm, and on Windows, a shell script starts each tool of a package.
  const folders = (variables['PATH'] ?? variables['Path'] ?? '')
    .split(delimiter)
    .filter((one) => one.endsWith('.bin'));
  if (command.hasInner) folders.push(resolve(command.folder, 'node_modules/.bin'));
  const isTool = (name: string): boolean => folders.some((folder) => existsSync(join(folder, name)));
  // A shell may become its last program, or read a script into itself. Node.js can then be its child while it does something else.
  const staysShell =
    script !== undefined &&
    (process.platform === 'win32' ||
      others.every((words) =>
        words === command.steps.at(-1) ? isTool(nameOf(words)) : !INCLUDES.test(words[0] ?? ''),
      ));
  // The shell reports missing programs itself. Any other step could install a program, or change where it is looked for.
  const areMissing =
    process.platform !== 'win32' &&
    'PATH' in variables &&
    !command.hasInner &&
    command.scriptAt === 2 &&
    options.args[1] === '-c' &&
    !/PATH|\benv\b/.test(line) &&
    command.steps.every(
      ([word = '']) => PLAIN_NAME.test(word) && pathOf(word, command.folder, variables) === null,
    );
  const servers = serversOfScripts(command, variables).map(keyOf);
  return {
    name: nameOf(others[0] ?? command.steps[0] ?? [options.file]),
    waitsFor: isSequential && isNode ? 'any' : isSequential && staysShell ? 'child' : 'none',
    uncovered: (areMissing ? [] : others)
      .flatMap((words) => (words[0] === 'trap' ? stepsOfTrap(words, command).filter(isOther) : [words]))
      .flatMap((words) => (KEYWORD.test(words[0] ?? '') ? [withoutKeywords(words)].filter(isOther) : [words]))
      .filter(([word = '']) => !REDIRECTION.test(word) && !BUILT_IN.test(word) && !IN_BIN_FOLDER.test(word))
      .map(nameOf)
      .filter((name) => !HARMLESS.test(name) && !ARITHMETIC.test(name) && !isWrapped(name) && !isTool(name)),
    isNode,
    servers,
    possibleServers: serversOfScripts(command, variables, 'possible')
      .map(keyOf)
      .filter((key) => !servers.includes(key)),
    mayDetach:
      process.platform !== 'linux' &&
      [script ?? '', ...others.flatMap((words) => scriptsIn(words, command))].some((text) =>
        DETACHING.test(text),
      ),
  };
}

function withoutKeywords(words: readonly string[]): readonly string[] {
  return KEYWORD.test(words[0] ?? '') ? withoutKeywords(words.slice(1)) : withoutPrefix(words);
}

/** What `trap ACTION SIGNAL` runs. */
function stepsOfTrap(words: readonly string[], { folder }: Command): Command['steps'] {
  const [, action = '', signal] = words.filter((word) => word !== '--');
  if (signal === undefined || /^(-|$)/.test(action)) return [];
  return commandOf('sh', ['sh', '-c', action], folder).steps;
}

/** Leaves out `-u NAME` behind `env`, since that name is no program. */
function withoutUnsets(args: readonly string[]): string[] {
  const isEnv = nameOfProgram(String(args[0])) === 'env';
  return args
    .filter((arg, index) => !isEnv || (arg !== '-u' && args[index - 1] !== '-u'))
    .map((arg) => (typeof arg === 'string' && arg.includes('-u') ? arg.replace(UNSET, '') : arg));
}

/** `node --run` and a shell within a shell stand for the programs of their scripts. */
function withInnerScripts(command: Command): Command & { readonly hasInner: boolean } {
  const scripts = command.steps.map((words) => {
    const [program = ''] = words;
    if (nameOfProgram(program) === 'node') return scriptRunBy(words, command.folder);
    const inner = commandOf(program, words, command.folder);
    return inner.scriptAt < 0 ? undefined : inner;
  });
  const steps = command.steps.flatMap((words, index) => scripts[index]?.steps ?? [words]);
  return { ...command, steps, hasInner: scripts.some((script) => script !== undefined) };
}

/** The texts of the script files that a step runs, by itself or through a shell. */
function scriptsIn(words: readonly string[], { folder }: Command): string[] {
  return words.slice(0, 3).map((word) => scriptAt(resolve(folder, String(word))));
}
