/** What a child process is going to run, as far as its command line shows. */
import { closeSync, openSync, readFileSync, readSync, realpathSync, statSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import type { Variables } from '../addresses/environment.js';

export interface Command {
  /** The words of each program with its arguments. Only a shell has several. */
  readonly steps: readonly (readonly string[])[];
  readonly folder: string;
  /** The index of the argument that a shell is to run; -1 without a shell. */
  readonly scriptAt: number;
  /** The text of that argument, for a shell other than cmd.exe. */
  readonly script?: string | undefined;
  /** The arguments behind it, which the shell has as `$0`, `$1` and so on. */
  readonly parameters?: readonly string[];
}

const SHELL = /^(sh|bash|dash|zsh|ash|ksh|cmd)$/;
const TOKEN = /\d?>&\d|\$\(|[;&|()`\n]|(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^\s;&|()`"'\\])+/gs;
/** They run the words that follow, after their own flags and numbers. */
const PREFIX =
  /^(\w+=.*|exec|env|nohup|nice|ionice|stdbuf|taskset|setsid|time|timeout|if|then|else|do|fi|done|-.*|[\d.]+[smh]?)$/s;
/** A first line that replaces or removes NODE_OPTIONS, so that Node.js starts without the guard. */
export const REPLACING_SHEBANG =
  /^#!(?!.*\$\{NODE_OPTIONS).*(NODE_OPTIONS\b|\benv +-S *(-i?|--ignore-environment) )/;

/** @param args with the program's name first. */
export function commandOf(file: string, args: readonly string[], folder: string): Command {
  const flag = SHELL.test(nameOfProgram(file)) ? args.findIndex((arg) => /^(-[a-z]*c|\/c)$/i.test(arg)) : -1;
  const script = flag < 0 ? undefined : args[flag + 1];
  if (script === undefined) return { steps: [withoutPrefix([file, ...args.slice(1)])], folder, scriptAt: -1 };
  return {
    // Node.js puts the command of cmd.exe in quotes.
    steps: stepsOf(args[flag] === '/c' ? script.replace(/^"(.*)"$/s, '$1') : script),
    folder,
    scriptAt: flag + 1,
    script: args[flag]?.startsWith('-') ? script : undefined,
    parameters: args.slice(flag + 2),
  };
}

function stepsOf(script: string): string[][] {
  let step: string[] = [];
  const steps = [step];
  /** For each open bracket or backtick, the step that goes on behind it. A subshell has none. */
  const open: { readonly end: string; readonly outer: string[] | null }[] = [];
  for (const { 0: token, index } of script.matchAll(TOKEN)) {
    if (!/^(\$\(|[;&|()`\n])$/.test(token)) {
      if (step.length > 0 || !PREFIX.test(token))
        step.push(token.replace(/"((?:\\.|[^"\\])*)"|'([^']*)'/gs, '$1$2'));
      continue;
    }
    const closed = token === open.at(-1)?.end ? open.pop() : undefined;
    if (closed === undefined && /[(`]/.test(token)) {
      const isArgument = step.length > 0 && (token !== '(' || /[$<>]/.test(script[index - 1] ?? ''));
      // It stands for the unknown value, so that the next word is not taken for that.
      if (isArgument && token !== '(') step.push('$?');
      open.push({ end: token === '`' ? token : ')', outer: isArgument ? step : null });
    }
    step = closed?.outer ?? [];
    if (step.length === 0) steps.push(step);
  }
  return steps.filter(({ length }) => length > 0);
}

export function withoutPrefix(words: readonly string[]): readonly string[] {
  return words.slice(
    Math.max(
      0,
      words.findIndex((word) => !PREFIX.test(String(word))),
    ),
  );
}

/** The scripts of package.json that `node --run` is asked for. It starts them in native code, where the guard does not see them. */
export function scriptsOfNodeRun({ steps, folder }: Command): string[] {
  return steps.flatMap((words) => packageScript(nameOfRunScript(words), folder) ?? []);
}

/** The script of package.json that a package manager or `node --run` is asked for. */
export function scriptRunBy(words: readonly string[], folder: string): Command | undefined {
  const [program = '', ...args] = words;
  const names = args.filter((word) => !/^(-|run(-script)?$)/.test(word));
  const name = /^(npm|pnpm|yarn)$/.test(nameOfProgram(program)) ? names[0] : nameOfRunScript(words);
  const script = packageScript(name, folder);
  if (script === undefined) return undefined;
  const more = args.includes('--') ? args.slice(args.indexOf('--') + 1) : [];
  return commandOf('sh', ['sh', '-c', [script, ...more].join(' ')], folder);
}

function packageScript(name: string | undefined, folder: string): string | undefined {
  try {
    const script = name && JSON.parse(readFileSync(resolve(folder, 'package.json'), 'utf8')).scripts[name];
    return typeof script === 'string' ? script : undefined;
  } catch {
    return undefined;
  }
}

function nameOfRunScript([program = '', ...args]: readonly string[]): string | undefined {
  return nameOfProgram(program) === 'node' ? /^--run[= ](\S+)/.exec(args.join(' '))?.[1] : undefined;
}

export function nameOfProgram(path: string): string {
  return path.replace(/^.*[\\/]|\.(exe|cmd)$/gi, '').toLowerCase();
}

/** Whether the command runs nothing but Node.js, or a script for it that keeps NODE_OPTIONS. In doubt it does not. */
export function runsOnlyNode({ steps, folder, scriptAt }: Command, variables: Variables): boolean {
  const isNode = ([program = '']: readonly string[]): boolean => {
    const path = pathOf(program, folder, variables);
    if (path === null) return false;
    if (/^node(js)?[\d.]*$/.test(nameOfProgram(path))) return true;
    const start = startOf(path, 256);
    return /^#!.*\bnode\b/.test(start) && !REPLACING_SHEBANG.test(start);
  };
  // Inside double quotes, a shell runs further programs.
  const hasMore = scriptAt >= 0 && steps.flat().some((word) => /\$\(|`/.test(word));
  return (
    !hasMore &&
    steps.length > 0 &&
    steps.every((words) => words[0] === 'cd' || (isNode(words) && nameOfRunScript(words) === undefined))
  );
}

/** The real path, since Bun and Deno can be linked under the name `node`. */
export function pathOf(program: string, folder: string, variables: Variables): string | null {
  const list = variables['PATH'] ?? variables['Path'] ?? process.env['PATH'] ?? '';
  for (const place of /[\\/]/.test(program) ? [''] : list.split(delimiter))
    for (const ending of process.platform === 'win32' ? ['.exe', ''] : [''])
      try {
        return realpathSync.native(resolve(folder, place, program + ending));
      } catch {
        // It is in another folder.
      }
  return null;
}

/** The first bytes of a file; '' for anything else, since reading a pipe would block. */
export function startOf(path: string, length: number, encoding: BufferEncoding = 'latin1'): string {
  try {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return '';
    const start = Buffer.alloc(length);
    const file = openSync(path, 'r');
    try {
      // graceful-fs, which npm loads, reads nothing without all arguments.
      return start.toString(encoding, 0, readSync(file, start, 0, start.length, 0));
    } finally {
      closeSync(file);
    }
  } catch {
    return '';
  }
}
