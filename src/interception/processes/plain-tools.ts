/** Recognises the programs that are no Redis clients without a list of their names, such as iconv or pdftotext. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { nameOfProgram, type ProgramCall, UNKNOWN_TEXT } from '../../shell/program-call.js';
import { toolKindOf } from './known-tools.js';
import { executablePathOf, readFileStart } from './program-paths.js';

/** Matches the name of a script file. */
export const SCRIPT = /^[^\s-]\S*\.([cm]?[jt]s|py|rb|pl|php|sh|lua|exs|jar|go)$/;

/** Matches the programs that run any code, even without a script among their arguments. */
const INTERPRETER =
  /^(node(js)?|bunx?|deno|python|pypy|uvx?|ruby|php|perl|lua(jit)?|java|go|cargo|rustup|dotnet|mono|dart|swift|julia|rscript|erl|busybox|cmd|powershell|([bd]?a|[ckz]|s|tc|fi|pw|tcl)?sh)[\d.]*$/i;
/** Matches the start of an executable of Linux, Windows or macOS. */
const COMPILED = /^(\x7fELF|MZ|\xcf\xfa\xed\xfe|\xca\xfe\xba\xbe)/;
/** Matches the name in a program's file. Licences have "redistribute", and readline has "redisplay". */
const NAME_IN_FILE = /(redis|Redis|REDIS)(?!tri|play|cover|patch|TRI|PLAY)|[Vv]alkey|VALKEY/;
/** More than NAME_IN_FILE reads at one place. */
const OVERLAP_BYTES = 16;
const CHUNK_BYTES = 2 ** 20;
const INSTALLED_PACKAGE = /^.*[\\/]node_modules[\\/](@[^\\/]+[\\/])?[^.\\/][^\\/]*[\\/]/;

/** The verdict on each file, by its path and the time of its last change. */
const plainFiles = new Map<string, boolean>();

/**
 * Whether a step is a compiled program that gets no code to run, and has no sign of Redis in its file or arguments.
 * @param port that of a real server, which the arguments must not name either.
 */
export function isPlainTool(step: ProgramCall, port = 6379): boolean {
  const path = executablePathOf(step);
  if (path === null) return false;
  const args = step.words.slice(1);
  const ofRedis = new RegExp(`redis(?!trib)|valkey|(?<!\\d)(2?6379|${port || 6379})(?!\\d)`, 'i');
  // The folders of a path say nothing, since a project may have Redis in its name.
  const withoutFolders = (word: string): string =>
    word.includes('://') ? word : word.replace(/[^\s=]*\//g, '');
  if ([step.name, ...args].some((word) => word.includes(UNKNOWN_TEXT) || ofRedis.test(withoutFolders(word))))
    return false;
  if (!isInterpreter(step, path))
    return isPlainFile(path) && !args.some((word, at) => SCRIPT.test(word) || startsOtherCode(step, at + 1));
  // A package may bring its own runtime, as sass-embedded does. What counts then is the code of that package.
  const [home] = INSTALLED_PACKAGE.exec(path) ?? [];
  const code = executablePathOf({ ...step, words: [resolve(step.folder, args[0] ?? '')] });
  return (
    home !== undefined && code?.startsWith(home) === true && statSync(code).isFile() && !namesRedis(code)
  );
}

function isInterpreter({ name }: ProgramCall, path: string): boolean {
  return INTERPRETER.test(name) || INTERPRETER.test(nameOfProgram(path));
}

/** Whether an argument names a program that is no plain tool, as in `strace python3`. */
function startsOtherCode(step: ProgramCall, at: number): boolean {
  const [word = ''] = (step.words[at] as string).trim().split(/\s/);
  const named = { ...step, name: nameOfProgram(word), words: [word] };
  const path = word === '' ? null : executablePathOf(named);
  if (path === null || toolKindOf(named.name) !== undefined) return false;
  const start = readFileStart(path, 4);
  return (
    start.startsWith('#!') || (COMPILED.test(start) && (isInterpreter(named, path) || !isPlainFile(path)))
  );
}

function isPlainFile(path: string): boolean {
  const key = `${statSync(path).mtimeMs} ${path}`;
  if (!plainFiles.has(key)) plainFiles.set(key, COMPILED.test(readFileStart(path, 4)) && !namesRedis(path));
  return plainFiles.get(key) === true;
}

/** True also if the file cannot be read. */
function namesRedis(path: string): boolean {
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES + OVERLAP_BYTES);
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    for (let position = 0; ; position += CHUNK_BYTES) {
      const size = readSync(file, chunk, 0, chunk.length, position);
      const index = chunk.toString('latin1', 0, size).search(NAME_IN_FILE);
      if (index >= 0 && index < CHUNK_BYTES) return true;
      if (size <= CHUNK_BYTES) return false;
    }
  } catch {
    return true;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
