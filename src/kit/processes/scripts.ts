/**
 * Keeps the preload in commands that clear or replace NODE_OPTIONS, as many scripts in package.json do.
 * Script files cannot be rewritten, so commands in them that lose the redirects are only detected.
 */
import { resolve } from 'node:path';
import type { Edit } from '../../shell/edits.js';
import { type Assignment, assignmentIn, type Step } from '../../shell/step.js';
import { INHERITED } from './inheritance.js';
import { isNode, startOf } from './program-paths.js';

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
export function preloadEdits(steps: readonly Step[], flags: string, inheritance: string): Edit[] {
  return steps.flatMap((step) => {
    const edits = optionsSetBy(step).flatMap(({ insert }) => insert(0, `${flags} `));
    if (unsetsOptions(step)) return step.exportAfter({ [OPTIONS]: flags });
    // `env -i` clears the environment. Restore this package's variables only if the command runs Node.js or
    // redis-cli. Any other program must get the empty environment that was asked for.
    const needsGuard = (): boolean =>
      steps.some(startsNode) || isNode(step) || (CLI.test(step.name) && step.path !== undefined);
    const end = removesOptions(step) && needsGuard() ? step.removal?.end : undefined;
    return [...edits, ...(end?.assign({ [OPTIONS]: flags, [INHERITED]: inheritance }) ?? [])];
  });
}

/**
 * Finds the first command in a script file or under `node --run` that makes Node.js lose the preload.
 * @param wrappedPath the child's PATH, if the wrapper of `node` will be prepended to it.
 */
export function stepThatDropsPreload(steps: readonly Step[], wrappedPath?: string): Step | undefined {
  const isFixed = ({ file, origin, assignBefore }: Step): boolean =>
    file !== undefined || (origin === 'inner' && assignBefore({}).length === 0);
  const drops = (step: Step): boolean => {
    const last = optionsSetBy(step).at(-1);
    return last === undefined ? unsetsOptions(step) || removesOptions(step) : !last.text.includes(OPTIONS);
  };
  const found = steps.find((step) => isFixed(step) && drops(step));
  const isExposed = (step: Step): boolean =>
    wrappedPath === undefined || losesPath(step, wrappedPath) || step.words[0]?.endsWith('/node') === true;
  return found && steps.slice(steps.indexOf(found)).some((step) => startsNode(step) && isExposed(step))
    ? found
    : undefined;
}

/**
 * Whether a command calls redis-cli or redis-benchmark in a way that bypasses its wrapper script.
 * @param path the child's PATH.
 */
export function missesCliWrapper(steps: readonly Step[], path: string | undefined): boolean {
  return steps.some((step) => {
    const { name, words, fields, file, folder } = step;
    const script = words.slice(0, 2).find((word) => /\.(py|rb|pl|php)$/.test(word));
    if (script !== undefined) return CLI_PATH.test(startOf(resolve(folder, script), MAX_FILE_BYTES));
    if (!CLI.test(name)) return false;
    // `redis-cli -u URL` needs no wrapper, because the URL has already been rewritten to a node's address.
    // The exception is a URL that is written out in a script file, since files are not rewritten.
    const url = fields.find((_, at) => words[at - 1] === '-u');
    if (url !== undefined && (file === undefined || !url.isLiteral)) return false;
    return (
      words[0]?.includes('/') ||
      losesPath(step, path) ||
      (file !== undefined && step.removal?.names === 'all')
    );
  });
}

/** Whether a command bypasses the wrapper scripts, because its PATH is unset or has a system folder first. */
export function losesPath({ path }: Step, given = process.env['PATH'] ?? ''): boolean {
  return path === undefined || SYSTEM_FOLDER.test(path.split(given || '\0')[0] as string);
}

function optionsSetBy({ name, assignments, fields }: Step): Assignment[] {
  return [...assignments, ...(name === 'make' ? fields.flatMap(assignmentIn) : [])].filter(
    (one) => one.name === OPTIONS,
  );
}

function unsetsOptions({ name, words }: Step): boolean {
  return name === 'unset' && words.includes(OPTIONS);
}

function removesOptions({ removal }: Step): boolean {
  return removal !== undefined && (removal.names === 'all' || removal.names.includes(OPTIONS));
}

function startsNode({ fields }: Step): boolean {
  return fields.some(({ text }) => /\b(node|npm|npx|yarn|pnpm|tsx)\b|\.[cm]?[jt]s\b/.test(text));
}
