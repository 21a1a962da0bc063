/** Finds the foreign programs of a command: those that do not run on Node.js, and may be Redis clients. */
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { nameOfProgram, type ProgramCall, UNKNOWN_TEXT } from '../../shell/program-call.js';
import { toolKindOf } from './known-tools.js';
import { executablePathOf, NODE_PROGRAM_NAME, runsNodeJs } from './program-paths.js';
import { isWrappedClient } from './wrappers.js';

/** Matches a path in node_modules/.bin. */
const IN_BIN_FOLDER = /(^|[\\/])node_modules[\\/]\.bin[\\/]/;
/** Matches the runtimes that npm installs like tools, and that a link named `node` may lead to. */
const OTHER_RUNTIME = /^(bunx?|deno)$/;
const RUNS_SCRIPT = /^(\.|source|eval|trap)$/;
/** Matches a plain program name, which the shell can only find through the PATH. */
const PLAIN_NAME = /^\w[\w.-]*$/;

/**
 * Leaves out what Node.js programs run, because they check their own children, and the allowed programs with
 * all that they run.
 */
export function stepsToCheck(
  steps: readonly ProgramCall[],
  isAllowed: (step: ProgramCall) => boolean = () => false,
): ProgramCall[] {
  const skipped = new Set<ProgramCall>();
  for (const step of steps) {
    if (skipped.has(step) || step.words.length === 0) continue;
    if (isAllowed(step)) skipped.add(step);
    else if (step.descendants.length === 0 || !isOnNodeJs(step)) continue;
    for (const descendant of step.descendants) skipped.add(descendant);
  }
  return steps.filter((step) => !skipped.has(step));
}

/** @param steps the result of stepsToCheck(). */
export function foreignProgramsIn(steps: readonly ProgramCall[]): ProgramCall[] {
  const mentioned = new Set(steps.filter(takesOnlyText).flatMap(({ descendants }) => descendants));
  return steps
    .filter((step) => step.words.length > 0 && !mentioned.has(step))
    .filter((step, index) => !isAbsent(step, index === 0))
    .flatMap((step) => [step, ...programsInArguments(step)])
    .filter(isForeign);
}

/**
 * Whether the descendants of a step are only text that it gets, as in `which bash` or `$(cat notes.txt)`. A
 * script such as scripts/test has the name of such a tool, but runs them.
 */
function takesOnlyText(step: ProgramCall): boolean {
  const isScript = /[\\/]/.test(step.words[0] ?? '') && !step.isSubstituted && hasReadFile(step);
  return toolKindOf(step.name) === 'shell' && !RUNS_SCRIPT.test(step.name) && !isScript;
}

function hasReadFile({ descendants, file }: ProgramCall): boolean {
  return descendants.length > 0 && descendants[0]?.file !== file;
}

/** Whether a step runs Node.js, or a tool of a package. With pnpm and on Windows, such a tool is a shell script. */
export function isOnNodeJs(step: ProgramCall): boolean {
  if (runsNodeJs(step)) return true;
  const { name, words, path = '', folder } = step;
  if (OTHER_RUNTIME.test(name) || toolKindOf(name) !== undefined) return false;
  const folders = [
    ...path.split(delimiter).filter((one) => one.endsWith('.bin')),
    join(folder, 'node_modules/.bin'),
  ];
  return IN_BIN_FOLDER.test(words[0] ?? '') || folders.some((one) => existsSync(join(one, name)));
}

function isForeign(step: ProgramCall): boolean {
  const { name } = step;
  // A version manager or Yarn may put a shim in the place of `node`.
  if (NODE_PROGRAM_NAME.test(name)) return OTHER_RUNTIME.test(nameOfProgram(executablePathOf(step) ?? ''));
  // The programs of a script that has been read are steps of their own.
  const isReadScript = step.hasInner || hasReadFile(step);
  return !(isReadScript || toolKindOf(name) !== undefined || isWrappedClient(name) || isOnNodeJs(step));
}

/**
 * Whether a step starts nothing, because its program is not installed. An earlier program could install it, so
 * this is known only of the first. In a Makefile, such names are mostly functions and variables of make.
 */
function isAbsent(step: ProgramCall, isFirst: boolean): boolean {
  const [program = ''] = step.words;
  if (process.platform === 'win32' && step.origin !== 'guess') return false;
  const isCertain =
    isFirst && PLAIN_NAME.test(program) && step.assignments.every(({ name }) => name !== 'PATH');
  return (isCertain || step.origin === 'guess') && executablePathOf(step) === null;
}

/** The programs that a tool such as xargs may run: those of its arguments that name an executable file. */
function programsInArguments(step: ProgramCall): ProgramCall[] {
  const { name, words } = step;
  if (toolKindOf(name) !== 'launcher' || (name === 'command' && /^-v$/i.test(words[1] ?? ''))) return [];
  return words.flatMap((word, at) => {
    const mayRun = name === 'find' ? /^-(exec|ok)(dir)?$/.test(words[at - 1] ?? '') : at > 0;
    // The prediction has followed a shell already.
    if (!mayRun || word.includes(UNKNOWN_TEXT) || step.descendants[0]?.words[0] === word) return [];
    const named = { ...step, name: nameOfProgram(word), words: words.slice(at), descendants: [] };
    return isExecutableFile(executablePathOf(named)) ? named : [];
  });
}

function isExecutableFile(path: string | null): boolean {
  if (path === null) return false;
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
