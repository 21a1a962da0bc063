/**
 * Minimal implementations of the Unix tools that container scripts commonly use, such as cat, grep and sed.
 */
import { posix } from 'node:path';
import { describeValue } from '../base/arguments.js';
import { ownValue } from '../base/own-values.js';
import { UnsupportedContainer } from './unsupported.js';

/** The file system of an emulated container. Paths are absolute paths in the container. */
export interface ContainerFiles {
  read(path: string): string | null;
  write(path: string, text: string): void;
  /** Removes a file, or a folder with its content. */
  remove(path: string): void;
  /** Whether a folder exists. Without this method and the next two, every folder exists and is writable. */
  hasFolder?(path: string): boolean;
  makeFolder?(path: string): void;
  isReadOnly?(path: string): boolean;
  /** Whether a file is executable. It returns false only if the file is known to lack that permission. */
  isExecutable?(path: string): boolean;
}

export interface StdioStreams {
  stdin: string;
  isTty: boolean;
  /** Whether a script goes on after this program. */
  isFollowed?: boolean;
  print(text: string): void;
  printError(text: string): void;
}

export interface ShellEnvironment {
  readonly files: ContainerFiles;
  readonly variables: ReadonlyMap<string, string>;
  readonly folder: string;
  pathOf(path: string): string;
  run(argv: readonly string[], streams: StdioStreams): Promise<number>;
}

/** An emulated program, which returns its exit code. */
export type EmulatedProgram = (
  args: readonly string[],
  streams: StdioStreams,
  shell: ShellEnvironment,
) => number | Promise<number>;

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '\\': '\\' };

/** The character classes of POSIX, as they stand between brackets. */
const CLASSES: Readonly<Record<string, string>> = {
  alnum: 'A-Za-z0-9',
  alpha: 'A-Za-z',
  blank: ' \\t',
  digit: '0-9',
  lower: 'a-z',
  space: '\\s',
  upper: 'A-Z',
  xdigit: '0-9A-Fa-f',
};

const succeed: EmulatedProgram = () => 0;

const echo: EmulatedProgram = (args, { print }) => {
  const flags = /^-[ne]+$/.test(args[0] ?? '') ? (args[0] as string) : '';
  // The echo of dash, which is sh in the Debian images, always reads escapes.
  print(unescaped(args.slice(flags === '' ? 0 : 1).join(' ')) + (flags.includes('n') ? '' : '\n'));
  return 0;
};

const printf: EmulatedProgram = ([format = '', ...args], { print }) => {
  if (/%[^sd%]/.test(format.replaceAll('%%', ''))) throw lacksForm('printf', format);
  let left: number;
  do {
    left = args.length;
    print(unescaped(format).replace(/%./g, (mark) => (mark === '%%' ? '%' : (args.shift() ?? ''))));
  } while (args.length > 0 && args.length < left);
  return 0;
};

const cat: EmulatedProgram = (args, streams, shell) => {
  const texts = args.length === 0 ? [streams.stdin] : args.map((path) => read('cat', path, streams, shell));
  streams.print(texts.join(''));
  return texts.includes(null) ? 1 : 0;
};

const cp: EmulatedProgram = (args, streams, shell) => {
  const [source = '', target = '', more] = args.filter((arg) => !/^-[fp]+$/.test(arg));
  if (more !== undefined) throw lacksForm('cp', source);
  const text = read('cp', source, streams, shell);
  const isFolder = /(^|\/)\.?$|^\/(data|tmp|etc)$/.test(target);
  const path = isFolder ? posix.join(target, posix.basename(source)) : target;
  return text !== null && writeFileOrReport('cp', path, text, streams, shell) ? 0 : 1;
};

const grep: EmulatedProgram = (args, streams, shell) => {
  const flags = args.filter((arg) => arg.startsWith('-')).join('');
  const [pattern = '', path] = args.filter((arg) => !arg.startsWith('-'));
  if (/[^-qivwxEF]/.test(flags)) throw lacksForm('grep', flags);
  const source = flags.includes('F')
    ? pattern.replace(/\W/g, '\\$&')
    : flags.includes('E')
      ? pattern
      : fromBasic(pattern);
  if (!flags.includes('F')) assertPosix('grep', pattern);
  const whole = flags.includes('x')
    ? `^(?:${source})$`
    : flags.includes('w')
      ? `\\b(?:${source})\\b`
      : source;
  const expression = expressionOf('grep', whole, flags.includes('i') ? 'i' : '');
  const text = path === undefined ? streams.stdin : read('grep', path, streams, shell);
  const lines = linesOf(text);
  const found = lines.filter((line) => expression.test(line.replace('\n', '')) !== flags.includes('v'));
  if (!flags.includes('q')) streams.print(found.join(''));
  return text === null ? 2 : found.length > 0 ? 0 : 1;
};

/** Emulates only the `s` command of sed, with which scripts fill in a configuration file. */
const sed: EmulatedProgram = (args, streams, shell) => {
  const words = args.filter((arg) => arg !== '-i' && arg !== '-e');
  const scripts = words.splice(0, Math.max(1, args.filter((arg) => arg === '-e').length));
  const text = words[0] === undefined ? streams.stdin : read('sed', words[0], streams, shell);
  let lines = linesOf(text).map((line) => line.replace('\n', ''));
  for (const script of scripts) {
    const [, , pattern, replacement = '', flags] =
      /^s([/|#@,])((?:\\.|(?!\1)[^\\])+)\1((?:\\.|(?!\1)[^\\])*)\1(g?)$/.exec(script) ?? [];
    if (pattern === undefined || /&|\\\d/.test(replacement)) throw lacksForm('sed', script.slice(0, 2));
    assertPosix('sed', pattern);
    const expression = expressionOf('sed', fromBasic(pattern), flags);
    lines = lines.map((line) => line.replace(expression, () => replacement.replace(/\\(.)/g, '$1')));
  }
  const result = lines.map((line) => `${line}\n`).join('');
  if (text !== null && args.includes('-i'))
    return writeFileOrReport('sed', words[0] ?? '', result, streams, shell) ? 0 : 4;
  streams.print(result);
  return text === null ? 2 : 0;
};

const awk: EmulatedProgram = ([script = '', more], { stdin, print }) => {
  const [, field] = /^\{\s*print \$([1-9]);?\s*\}$/.exec(script) ?? [];
  if (field === undefined || more !== undefined) throw lacksForm('awk', script);
  for (const line of linesOf(stdin)) print(`${line.trim().split(/\s+/)[Number(field) - 1] ?? ''}\n`);
  return 0;
};

const tee: EmulatedProgram = (args, streams, shell) => {
  const before = (path: string): string =>
    (args.includes('-a') && shell.files.read(shell.pathOf(path))) || '';
  const written = args
    .filter((arg) => arg !== '-a')
    .map((path) => writeFileOrReport('tee', path, before(path) + streams.stdin, streams, shell));
  streams.print(streams.stdin);
  return Number(written.includes(false));
};

const mkdir: EmulatedProgram = (args, _, shell) => {
  for (const path of args.filter((arg) => !arg.startsWith('-'))) shell.files.makeFolder?.(shell.pathOf(path));
  return 0;
};

const rm: EmulatedProgram = (args, { printError }, shell) => {
  const flags = args.filter((arg) => arg.startsWith('-')).join('');
  if (/[^-frR]/.test(flags)) throw lacksForm('rm', flags);
  const { files } = shell;
  const remove = (given: string): boolean => {
    if (given.includes('*')) throw lacksForm('rm', given);
    const path = shell.pathOf(given);
    const exists = files.read(path) !== null || (/r/i.test(flags) && files.hasFolder?.(path) !== false);
    if (!exists && flags.includes('f')) return true;
    const problem = exists ? whyNotWritable(files, path) : 'No such file or directory';
    if (problem === null) files.remove(path);
    else printError(`rm: cannot remove '${given}': ${problem}\n`);
    return problem === null;
  };
  return Number(
    args
      .filter((arg) => !arg.startsWith('-'))
      .map(remove)
      .includes(false),
  );
};

const test: EmulatedProgram = (given, streams, shell) => {
  const args = given.filter((arg, index) => index < given.length - 1 || arg !== ']');
  const [first = '', second = '', third] = args;
  if (args.length < 2) return Number(first === '');
  if (first === '!' && !second.endsWith('=')) return Number(test(args.slice(1), streams, shell) === 0);
  if (args.length === 2 && /^-[nz]$/.test(first)) return Number((second === '') === (first === '-n'));
  if (args.length === 2 && first === '-f') return Number(shell.files.read(shell.pathOf(second)) === null);
  if (args.length === 3 && /^[=!]?=$/.test(second)) return Number((first === third) === (second === '!='));
  throw lacksForm('test', args.find((arg) => arg.startsWith('-')) ?? first);
};

export const EMULATED_TOOLS: Readonly<Record<string, EmulatedProgram>> = {
  // chmod and chown do nothing, because an emulated container has no file owners or permissions.
  ...Object.fromEntries([':', 'true', 'chmod', 'chown'].map((name) => [name, succeed])),
  false: () => 1,
  echo,
  printf,
  cat,
  cp,
  grep,
  sed,
  awk,
  tee,
  mkdir,
  rm,
  touch: (args, streams, shell) => tee(['-a', ...args], { ...streams, stdin: '' }, shell),
  test,
  '[': test,
};

function read(
  program: string,
  path: string,
  { printError }: StdioStreams,
  shell: ShellEnvironment,
): string | null {
  if (path.startsWith('-') || path.includes('*')) throw lacksForm(program, path);
  const text = shell.files.read(shell.pathOf(path));
  if (text === null) printError(`${program}: ${path}: No such file or directory\n`);
  return text;
}

/** Returns the operating system's error text if no file can be written at a path, and otherwise null. */
export function whyNotWritable(files: ContainerFiles, path: string): string | null {
  if (files.hasFolder?.(posix.dirname(path)) === false) return 'No such file or directory';
  return files.isReadOnly?.(path) ? 'Read-only file system' : null;
}

/** Writes a file on behalf of a program. If that fails, it prints the error and returns false. */
export function writeFileOrReport(
  program: string,
  path: string,
  text: string,
  streams: StdioStreams,
  shell: ShellEnvironment,
): boolean {
  const problem = whyNotWritable(shell.files, shell.pathOf(path));
  if (problem === null) shell.files.write(shell.pathOf(path), text);
  else streams.printError(`${program}: ${path}: ${problem}\n`);
  return problem === null;
}

function linesOf(text: string | null): string[] {
  return text?.match(/[^\n]*\n|[^\n]+/g) ?? [];
}

/**
 * Converts a POSIX basic regular expression to JavaScript syntax. In the basic form, `+?|(){}` are special
 * only after a backslash, and `$` only at the end.
 */
function fromBasic(pattern: string): string {
  return pattern.replace(/\\.|[+?|(){}]|\$(?!$)/g, (one) =>
    one.length === 1 ? `\\${one}` : one.replace(/^\\(?=[+?|(){}])/, ''),
  );
}

/**
 * Rejects `\d`, `\D` and `(?` in a pattern, which have a meaning in JavaScript but not in GNU grep or sed.
 */
function assertPosix(program: string, pattern: string): void {
  const foreign = pattern.match(/\\.|\(\?/g)?.find((part) => /^(\\[dD]|\(\?)$/.test(part));
  if (foreign !== undefined) throw lacksForm(program, foreign);
}

function expressionOf(program: string, source: string, flags: string | undefined): RegExp {
  const translated = source.replace(/\[:(\w+):\]/g, (all, name: string) => ownValue(CLASSES, name) ?? all);
  try {
    if (!/\[:\w+:\]/.test(translated)) return new RegExp(translated, flags);
  } catch {
    // An invalid pattern is reported as unsupported below.
  }
  throw lacksForm(program, source);
}

function unescaped(text: string): string {
  return text.replace(/\\(.)/g, (all, letter: string) => ESCAPES[letter] ?? all);
}

function lacksForm(program: string, word: string): UnsupportedContainer {
  return new UnsupportedContainer(`it runs ${program} with ${describeValue(word)}`);
}
