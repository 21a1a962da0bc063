/** Searches the text of a project's configuration and source files, without running them. */
import { readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileNamesIn } from '../../server/io/glob-files.js';

const VALUE = String.raw`["']?\s*(?::\s*|(?=[,}]))(\[[^\]]*\]|(?:\([^)]*\)|[^\n,}])*)`;
const RELATIVE_PATH = /["'`](?:<rootDir>\/)?(\.[^"'`]*|[\w/-]+\.[cm]?[jt]s)["'`]/g;
/** The usual path aliases, which stand for the project's folder or for its src. */
const ALIASED_PATH = /["'`](?:[@~#]|@?src)\/([^"'`]+)["'`]/g;
const SHELL_SCRIPT = /(?<=[\s"'`])[\w./-]+\.sh\b/g;
/** These name a module without running it. */
const NOT_LOADED = /(^import type\b[^"']*|\b(vi|jest)\.mock\(\s*)["'][^"']*["']/gm;
const ENDINGS = ['', '.ts', '.js', '.mts', '.mjs', '.cts', '.cjs', '/index.ts', '/index.js'];
/** The files to read for one global setup. Beyond them, only a real server that is running causes the warning. */
const MAX_FILES = 50;

export function settingValuesIn(setting: string, config: string): string[] {
  const code = readCodeWithoutComments(config);
  if (!code.includes(setting)) return [];
  return [...code.matchAll(new RegExp(`\\b${setting}${VALUE}`, 'g'))].map(([, value = '']) => value);
}

export function stringLiteralsIn(value: string): string[] {
  return [...value.matchAll(/["'`]([^"'`]+)["'`]/g)].map(([, text = '']) => text);
}

/** Jest starts from its rootDir or from the folder of its configuration, and vitest from the working directory. */
export function resolveConfigPath(text: string, config: string): string {
  const from = (root: string): string =>
    resolve(dirname(config), root, text.replace(/^(<rootDir>|\$\{.*\})/, '.'));
  const roots = [...settingValuesIn('rootDir', config).flatMap(stringLiteralsIn), '.', process.cwd()];
  return roots.map(from).find((path) => resolveSourceFile(path) !== undefined) ?? from('.');
}

/** TypeScript imports a .ts file by the name of its .js file. */
export function resolveSourceFile(path: string): string | undefined {
  return [...ENDINGS.map((ending) => path + ending), path.replace(/\.([cm]?)js$/, '.$1ts')].find(
    (one) => readCodeWithoutComments(one) !== '',
  );
}

/** The folder, and those above it up to the first that has a package.json. */
export function foldersUpToPackage(folder: string): string[] {
  const isLast = dirname(folder) === folder || fileNamesIn(folder).includes('package.json');
  return [folder, ...(isLast ? [] : foldersUpToPackage(dirname(folder)))];
}

/** Also in the files of the project that it names. */
export function sourcesMention(start: string, pattern: RegExp): boolean {
  for (const code of reachableSourcesOf(start)) if (pattern.test(code)) return true;
  return false;
}

/** The code of a file, and of the files of the project that it names. @param part stands for the code of the first. */
export function* reachableSourcesOf(start: string, part?: string): Generator<string> {
  const files = new Set([start]);
  for (const file of files) {
    const path = resolveSourceFile(file);
    if (path === undefined) continue;
    const code = ((path === start ? part : undefined) ?? readCodeWithoutComments(path)).replace(
      NOT_LOADED,
      '',
    );
    yield code;
    for (const [script] of code.matchAll(SHELL_SCRIPT))
      if (files.size < MAX_FILES) files.add(resolve(process.cwd(), script));
    for (const [, imported = ''] of code.matchAll(RELATIVE_PATH))
      if (files.size < MAX_FILES) files.add(resolve(dirname(path), imported));
    for (const [, imported = ''] of code.matchAll(ALIASED_PATH))
      for (const base of ['.', 'src']) {
        const found =
          files.size < MAX_FILES ? resolveSourceFile(join(process.cwd(), base, imported)) : undefined;
        if (found !== undefined) files.add(found);
      }
  }
}

/** Without the lines that are comments; '' if it cannot be read. */
export function readCodeWithoutComments(file: string): string {
  try {
    return readFileSync(file, 'utf8').replace(/^\s*(\/\/|\/?\*).*/gm, '');
  } catch {
    return '';
  }
}

export function splitCommandLine(text: string): string[] {
  return (text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) => word.replace(/["']/g, ''));
}

/** The value of each use of a flag in a command line. */
export function valuesOfFlag(names: RegExp, words: readonly string[]): string[] {
  return words.flatMap((word, index) => {
    const [name = '', value = words[index + 1]] = word.split(/=(.*)/s);
    return names.test(name) && value !== undefined ? value : [];
  });
}
