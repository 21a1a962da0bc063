/**
 * Keeps the preload in commands that clear or replace NODE_OPTIONS, as many scripts in package.json do.
 * Script files cannot be rewritten, so commands in them that lose the redirects are only detected.
 */
import { resolve } from 'node:path';
import type { CommandLineEdit } from '../../shell/edits.js';
import { type Assignment, type ProgramCall, parseAssignment } from '../../shell/program-call.js';
import { REDIRECTS_VARIABLE } from './inheritance.js';
import { readFileStart, runsNodeJs } from './program-paths.js';

const OPTIONS = 'NODE_OPTIONS';
const CLI = /^(redis|valkey)-(cli|benchmark)$/;
const CLI_PATH = /\/(redis|valkey)-(cli|benchmark)(?![\w./-])(?!.*-u\b)/;
const SYSTEM_FOLDER = /(^|:)\/(usr|s?bin|opt|snap|home\/linuxbrew)\b/;
const MAX_FILE_BYTES = 65_536;

/**
 * Returns edits that restore the preload wherever a command replaces or removes NODE_OPTIONS.
 * @param flags the Node.js flags that load the preload.
 * @param inheritance the value of REDIS_TEST_CLUSTER_REDIRECTS.
 */
export function preloadEdits(
  steps: readonly ProgramCall[],
  flags: string,
  inheritance: string,
): CommandLineEdit[] {
  return steps.flatMap((step) => {
    const edits = optionsSetBy(step).flatMap(({ insert }) => insert(0, `${flags} `));
    if (unsetsOptions(step)) return step.exportAfter({ [OPTIONS]: flags });
    // `env -i` clears the environment. Restore this package's variables only if the command runs Node.js or
    // redis-cli. Any other program must get the empty environment that was asked for.
    const needsGuard = (): boolean =>
      steps.some(startsNode) || runsNodeJs(step) || (CLI.test(step.name) && step.path !== undefined);
    const end = removesOptions(step) && needsGuard() ? step.removal?.end : undefined;
    return [...edits, ...(end?.assign({ [OPTIONS]: flags, [REDIRECTS_VARIABLE]: inheritance }) ?? [])];
  });
}

/**
 * Finds the first command in a script file or under `node --run` that makes Node.js lose the preload.
 * @param wrappedPath the child's PATH, if the wrapper of `node` will be prepended to it.
 */
export function stepThatDropsPreload(
  steps: readonly ProgramCall[],
  wrappedPath?: string,
): ProgramCall | undefined {
  const isFixed = ({ file, origin, assignBefore }: ProgramCall): boolean =>
    file !== undefined || (origin === 'inner' && assignBefore({}).length === 0);
  const drops = (step: ProgramCall): boolean => {
    const last = optionsSetBy(step).at(-1);
    return last === undefined ? unsetsOptions(step) || removesOptions(step) : !last.text.includes(OPTIONS);
  };
  const found = steps.find((step) => isFixed(step) && drops(step));
  const isExposed = (step: ProgramCall): boolean =>
    wrappedPath === undefined ||
    dropsWrapperPath(step, wrappedPath) ||
    step.words[0]?.endsWith('/node') === true;
  return found && steps.slice(steps.indexOf(found)).some((step) => startsNode(step) && isExposed(step))
    ? found
    : undefined;
}

/**
 * Whether a command calls redis-cli or redis-benchmark in a way that bypasses its wrapper script.
 * @param path the child's PATH.
 */
export function bypassesCliWrapper(steps: readonly ProgramCall[], path: string | undefined): boolean {
  return steps.some((step) => {
    const { name, words, fields, file, folder } = step;
    const script = words.slice(0, 2).find((word) => /\.(py|rb|pl|php)$/.test(word));
    if (script !== undefined) return CLI_PATH.test(readFileStart(resolve(folder, script), MAX_FILE_BYTES));
    if (!CLI.test(name)) return false;
    // `redis-cli -u URL` needs no wrapper, because the URL has already been rewritten to a node's address.
    // The exception is a URL that is written out in a script file, since files are not rewritten.
    const url = fields.find((_, at) => words[at - 1] === '-u');
    if (url !== undefined && (file === undefined || !url.isLiteral)) return false;
    return (
      words[0]?.includes('/') ||
      dropsWrapperPath(step, path) ||
      (file !== undefined && step.removal?.names === 'all')
    );
  });
}

/** Whether a command bypasses the wrapper scripts, because its PATH is unset or has a system folder first. */
export function dropsWrapperPath({ path }: ProgramCall, given = process.env['PATH'] ?? ''): boolean {
  return path === undefined || SYSTEM_FOLDER.test(path.split(given || '\0')[0] as string);
}

function optionsSetBy({ name, assignments, fields }: ProgramCall): Assignment[] {
  return [...assignments, ...(name === 'make' ? fields.flatMap(parseAssignment) : [])].filter(
    (one) => one.name === OPTIONS,
  );
}

function unsetsOptions({ name, words }: ProgramCall): boolean {
  return name === 'unset' && words.includes(OPTIONS);
}

function removesOptions({ removal }: ProgramCall): boolean {
  return removal !== undefined && (removal.names === 'all' || removal.names.includes(OPTIONS));
}

function startsNode({ fields }: ProgramCall): boolean {
  return fields.some(({ text }) => /\b(node|npm|npx|yarn|pnpm|tsx)\b|\.[cm]?[jt]s\b/.test(text));
}
