/** Keeps the guard in commands that clear or replace NODE_OPTIONS, as many scripts in package.json do. */
import { basename, isAbsolute, join, resolve } from 'node:path';
import type { Variables } from '../addresses/environment.js';
import { QUOTED } from './assignments.js';
import { type Command, nameOfProgram, REPLACING_SHEBANG, startOf } from './commands.js';
import { INHERITED } from './inheritance.js';
import { PRELOAD, type Ticket, withPreload } from './preload.js';

const CLEARING_ENV =
  /(?<![\w./-])(?:\/usr\/bin\/)?env(?:\s+(?:-i|-|--ignore-environment|-u\s*\w+|--unset=\w+)(?=\s))+/g;
/** Not behind a program that only prints or searches it. */
const ASSIGNMENT = /(?<=^|[\s;&|("'])(?<!\b(?:echo|printf|grep|sed)\b[^;&|\n]{0,200})NODE_OPTIONS=/g;
/** As in `env "NODE_OPTIONS=-a -b"`, where no nested shell reads the quoted text. */
const QUOTED_NAME = /(?<=\b(?:env|export) +)(["'])NODE_OPTIONS=/g;
const UNSET = /\bunset NODE_OPTIONS(?=\s*($|[;&|\n)"']))/g;
/** An assignment in a file that does not keep the present value. */
const REPLACING = /^[^#\n]{0,200}?\b(NODE_OPTIONS=(?!.*\$[{(]?NODE_OPTIONS)|unset NODE_OPTIONS)/m;
/** A line that starts a program without the variable. */
const CLEARING =
  /^[^#\n]{0,200}?(?<![\w.-])env +(?:-u *\w+ +)*(?:-i?|--ignore-environment|(?:-u *|--unset[= ])NODE_OPTIONS) (?!.*\$[{(]?NODE_OPTIONS)/m;
/** make also passes on a variable that is not exported, if the environment had it. */
const REPLACING_IN_MAKE =
  /^(?:[\w.-]+: *)?(?:(?:export|override) +)*NODE_OPTIONS *:*=(?!.*\$[{(]?NODE_OPTIONS)|^unexport .*\bNODE_OPTIONS/m;
const NO_SCRIPT = /\.([cm]?[jt]sx?|json)$/;
const WORKING_FOLDER = /^\$(PWD|\{PWD\}|\(pwd\))(?=\/)/;
const MAKEFILES = ['GNUmakefile', 'makefile', 'Makefile'];
/** A URL in its arguments or variables has been rewritten. */
const CLI = /\b(redis|valkey)-(cli|benchmark)\b(?!.* -u )/;
/** A file cannot be rewritten, so a URL that is written in it stays as it is. */
const WRITTEN_URL = / -u +(?!["']?\$)/g;
const CLI_PATH = /^[^:]*\/(redis|valkey)-(cli|benchmark)( |$)/;
/** A full path, a PATH that begins with a folder of the system, and a login shell. */
const PAST_WRAPPER =
  /\/(redis|valkey)-(cli|benchmark)(?![\w./-])|\bPATH\s*:?=\s*["']?\/(usr|s?bin|opt|snap|home\/linuxbrew)\b|\b(ba|z|da)?sh +(-[a-z]*l|--login)/;
/** A program that resets the environment, in a step that names redis-cli or may lead to it. */
const RESETTING =
  /\b(sudo|command +-p|env +(-i?|--ignore-environment))\s[^;&|\n]*(-(cli|benchmark)\b|sh\b|\bmake\b|[$/\\"'<])/;
/** A step that only looks for a file. */
const FILE_TEST = /(?<![\w./-])(test|\[\[?) +(! +)?-[efsx] +[^\s;&|]+/g;
/** Behind `env -i`, such a call still finds the wrapper, which needs the guard. */
const CLI_WITH_PATH = /(?: +PATH="?\$\{?PATH\b\S*)(?: +\w+=\S*)* +(?:redis|valkey)-(?:cli|benchmark)\b/;
/** How much of a file is searched, and how many words of a command are taken for files. */
const MAX_FILE_BYTES = 65_536;
const MAX_WORDS = 50;

/** @param inheritance the value of the variable INHERITED. */
export function withGuardInScript(script: string, ticket: Ticket, inheritance: string): string {
  if (PRELOAD === null || process.platform === 'win32' || !/NODE_OPTIONS|env\s+-/.test(script)) return script;
  // Backslashes also work inside the quotes of a nested shell, and a plain path needs no quotes for Node.js.
  const flags = `${withPreload(ticket).replace(/"([\w@+./-]+)"/g, '$1')} `.replace(/[^\w@+,./=-]/g, '\\$&');
  const inherited = `${INHERITED}=${Buffer.from(inheritance).toString('base64url')}`;
  return script
    .replace(QUOTED_NAME, 'NODE_OPTIONS=$1')
    .replace(ASSIGNMENT, (start, at, text) => start + escapedAt(at, text, flags))
    .replace(UNSET, (_unset, _end, at, text) => `export NODE_OPTIONS=${escapedAt(at, text, flags)}`)
    .replace(CLEARING_ENV, (env, at, text) =>
      /\s(-i?|--ignore-environment)(\s|$)|NODE_OPTIONS/.test(env) &&
      (startsNode(script) || text.slice(at + env.length).search(CLI_WITH_PATH) === 0)
        ? `${env} NODE_OPTIONS=${escapedAt(at, text, flags)} ${inherited}`
        : env,
    );
}

/** Inside double quotes, the outer shell removes the backslash before a quote, which the nested shell needs too. */
function escapedAt(at: number, script: string, word: string): string {
  const quoted = [...script.matchAll(new RegExp(QUOTED, 'gs'))].find(
    ({ 0: text, index }) => index < at && at < index + text.length,
  );
  const before = script.slice(quoted?.index ?? at, at);
  const isNested = before.startsWith('"') && !/\$\([^)]*$/.test(before);
  return isNested ? word.replace(/\\["$`\\]/g, '\\\\$&') : word;
}

/** The same as withGuardInScript() for the program `env`, and for a shell behind it, when no shell starts it. */
export function withGuardInArguments(args: readonly string[], ticket: Ticket, inheritance: string): string[] {
  const at = args.findIndex((arg) => nameOfProgram(String(arg)) === 'env');
  if (PRELOAD === null || at < 0 || !startsNode(args.join(' '))) return [...args];
  let end = at + 1;
  while (args[end]?.startsWith('-')) end += args[end] === '-u' ? 2 : 1;
  const rest = args
    .slice(end)
    .map((arg) => arg.replace(/^NODE_OPTIONS=(.*)/s, (_, own) => `NODE_OPTIONS=${withPreload(ticket, own)}`));
  const restored =
    end === at + 1 ? [] : [`NODE_OPTIONS=${withPreload(ticket)}`, `${INHERITED}=${inheritance}`];
  return [...args.slice(0, end), ...restored, ...rest];
}

/** A script file, a Makefile or a .env file that the command names, and that replaces NODE_OPTIONS before Node.js starts. It cannot be rewritten. */
export function fileThatRemovesGuard({ steps, folder }: Command): string | undefined {
  const words = steps.flat().map(String);
  const programs = new Set(steps.map(([program]) => basename(String(program))));
  return filesNamedBy(words).find((word) => {
    if (NO_SCRIPT.test(word))
      return (
        programs.has(basename(word)) && REPLACING_SHEBANG.test(startOf(resolve(folder, word), MAX_FILE_BYTES))
      );
    const text = startOf(resolve(folder, word), MAX_FILE_BYTES);
    const replaces = [REPLACING, CLEARING, REPLACING_SHEBANG, REPLACING_IN_MAKE].some((form) =>
      form.test(text),
    );
    return replaces && startsNode(`${words.join(' ')} ${text}`);
  });
}

/** Whether the command, or a script or Makefile that it names, calls redis-cli or redis-benchmark in a way that passes its wrapper on the PATH. */
export function missesCliWrapper(
  { steps, folder, script }: Command,
  args: readonly string[],
  variables: Variables,
): boolean {
  const texts = filesNamedBy(steps.flat().map(String)).flatMap((word) =>
    NO_SCRIPT.test(word) ? [] : startOf(resolve(folder, word), MAX_FILE_BYTES).replace(WRITTEN_URL, ' '),
  );
  // withGuardInScript() covers these calls.
  const rest = script?.replace(new RegExp(CLEARING_ENV.source + CLI_WITH_PATH.source, 'g'), 'redis-cli');
  const text = [args.map((arg) => (arg === script ? rest : arg)).join(' '), ...texts]
    .join('\n')
    .replace(/^\s*#(?!!).*/gm, '')
    .replace(/\$[{(]?(\w+)/g, (all, name) =>
      CLI_PATH.test(variables[name] ?? '') ? `${variables[name]}` : all,
    )
    .replace(FILE_TEST, '');
  return CLI.test(text) && (PAST_WRAPPER.test(text) || RESETTING.test(text));
}

/** The words that may be files, and the files that make reads by itself. Each counts in every folder that the command enters. */
function filesNamedBy(all: readonly string[]): string[] {
  const words = all
    .slice(0, MAX_WORDS)
    .map((word) => word.replace(WORKING_FOLDER, '.'))
    // A command substitution inside double quotes is one word.
    .flatMap((word) => (/\$\(|`/.test(word) ? word.split(/[\s()`<|]+/) : word))
    .slice(0, MAX_WORDS);
  const names = words.some((word) => nameOfProgram(word) === 'make') ? [...words, ...MAKEFILES] : words;
  const within = (folder: string, path: string): string => (isAbsolute(path) ? path : join(folder, path));
  let folder = '';
  const moved = words.flatMap((word, index) => {
    if (!/^(cd|pushd|-C|--directory)$/.test(words[index - 1] ?? '')) return [];
    folder = within(folder, word);
    return names.slice(index + 1).map((name) => within(folder, name));
  });
  return [...new Set([...moved, ...names])];
}

/** Another program that gets an empty environment must find it empty. */
export function startsNode(command: string): boolean {
  return /\b(node|npm|npx|yarn|pnpm|tsx)\b|\.[cm]?[jt]s\b/.test(command);
}
