/** Classifies a child process by its command line: whether it gets the redirects, and what it waits for. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { executablePathOf, runsNodeJs } from '../../kit/processes/program-paths.js';
import { type SpawnOptions, spawnEnvironmentOf, spawnPlanOf } from '../../kit/processes/spawn-plan.js';
import { isWrappedClient } from '../../kit/processes/wrappers.js';
import { LIBRARIES } from '../../runtime/libraries.js';
import { nameOfProgram, type ProgramCall } from '../../shell/program-call.js';
import type { Journal } from './journal.js';
import type { StartedChild } from './protocol.js';

/** Programs that never connect to Redis. */
const HARMLESS =
  /^(\[|:|awk|basename|cat|cd|chmod|cp|cut|date|dirname|echo|esbuild|exit|export|false|find|fuser|getconf|git|grep|head|kill|killall|ldd|ln|ls|lsof|mkdir|mktemp|mv|netstat|npm|npx|pgrep|pidof|pkill|pnpm|printf|ps|pwd|rm|sed|seq|set|sleep|sort|ss|stat|tail|tar|taskkill|tee|test|touch|tr|true|turbo|uname|uniq|unset|wait|watchman|wc|which|yarn|yes|(redis|valkey)-(server|sentinel).*)$/;
/** Matches the programs that reporters and libraries run to query the terminal and the machine. */
const SYSTEM_QUERY =
  /^(arch|clear|df|du|free|hostname|id|locale|lsb_release|lscpu|nproc|readlink|realpath|resize|stty|sw_vers|sysctl|tasklist|tput|tty|vm_stat|where|whoami|wmic)$/;
/** The browsers of end-to-end tests, with their drivers and video recorder. */
const BROWSER =
  /^((google[- ])?chrom(e|ium)|headless_shell|firefox|geckodriver|msedge|microsoft[- ]edge|pw_run|ffmpeg)/i;
/** Matches shell built-ins such as `read` and `shift`, which start no program. */
const BUILT_IN =
  /^(break|continue|declare|disown|getopts|hash|jobs|let|local|popd|pushd|read|readonly|return|shift|shopt|trap|type|ulimit|umask)$/;
/** Matches a path in node_modules/.bin. Such a tool is assumed to run on Node.js. */
const IN_BIN_FOLDER = /(^|[\\/])node_modules[\\/]\.bin[\\/]/;
/** Matches a plain program name, which the shell can only find through the PATH. */
const PLAIN_NAME = /^(?!(source|eval|trap|builtin)$)\w[\w.-]*$/;
const INCLUDES = /^(\.|source|eval)$/;

/** Matches esbuild, which stays in the background, and which its library ref()s only during a request. */
export const ESBUILD_SERVICE = LIBRARIES.esbuild.service;

export interface SpawnedProgram extends Pick<StartedChild, 'name' | 'waitsFor'> {
  /** The names of the command's programs that get no redirects, and may connect to Redis. */
  readonly uncovered: readonly string[];
  readonly isNode: boolean;
  /** Whether the command may leave a program running in the background. */
  readonly mayDetach: boolean;
}

/**
 * Tells the launcher if a started command has programs without redirects, or may leave one in the background.
 */
export function reportSpawnedProgram(journal: Journal, program: SpawnedProgram): void {
  const { name, uncovered, mayDetach } = program;
  for (const other of uncovered) journal.appendOnce({ kind: 'uncovered', name: other });
  if (mayDetach) journal.appendOnce({ kind: 'background', name });
}

export function classifySpawn(options: SpawnOptions): SpawnedProgram {
  const plan = spawnPlanOf(options);
  const variables = spawnEnvironmentOf(options);
  // Collect the programs that the command runs directly. For `node --run` and `sh -c`, take the programs in
  // the script instead of node or sh itself.
  const near = plan.steps.filter(
    ({ origin, words }) => (origin === 'command' || origin === 'inner') && words.length > 0,
  );
  const steps = near.filter((step) => !step.hasInner);
  const hasInner = steps.length < near.length;
  const others = plan.runsOnlyNode ? [] : steps.filter((step) => step.name !== 'cd' && !runsNodeJs(step));
  // Check that the command just runs its programs one after another. The `timeout` program rules that out,
  // because its own timer runs in real time while it waits.
  const isSequential =
    !hasInner &&
    !steps.some((step) => step.isInPipeline || step.isInBackground || step.prefixes.includes('timeout'));
  const isOnlyNode = others.length === 0 && plan.keepsPreload;
  // Package tools are recognised by their .bin folder, since with pnpm and on Windows they are shell scripts.
  const folders = (variables['PATH'] ?? variables['Path'] ?? '')
    .split(delimiter)
    .filter((one) => one.endsWith('.bin'));
  const isTool = ({ name, folder }: ProgramCall): boolean =>
    [...folders, ...(hasInner ? [join(folder, 'node_modules/.bin')] : [])].some((one) =>
      existsSync(join(one, name)),
    );
  // Check that the shell only waits while its Node.js child runs. That is not certain if it sources a script.
  // Nor is it certain if its last command is an unknown program, because a shell may exec() that program.
  const staysShell =
    plan.hasShell &&
    (process.platform === 'win32' ||
      others.every((step) => (step === steps.at(-1) ? isTool(step) : !INCLUDES.test(step.name))));
  // If none of the script's programs is installed, do not warn that they could reach a real Redis. The shell
  // will report them as not found. All must be missing, because one installed program could install the rest
  // or change the PATH.
  const areMissing =
    process.platform !== 'win32' &&
    'PATH' in variables &&
    plan.hasShell &&
    options.args[1] === '-c' &&
    !plan.steps.some(
      ({ path, assignments }) =>
        path !== plan.steps[0]?.path || assignments.some(({ name }) => name === 'PATH'),
    ) &&
    near.every((step) => PLAIN_NAME.test(step.words[0] ?? '') && executablePathOf(step) === null);
  const isCovered = (step: ProgramCall): boolean => {
    const { name, words, descendants } = step;
    if (IN_BIN_FOLDER.test(words[0] ?? '') || isTool(step)) return true;
    if (
      [HARMLESS, SYSTEM_QUERY, BROWSER, BUILT_IN].some((names) => names.test(name)) ||
      isWrappedClient(name)
    )
      return true;
    // For make or a script file, check the programs that it runs. If none of them could reach a real Redis,
    // no warning is needed.
    const programs = descendants.filter((one) => one.words.length > 0 && !one.hasInner);
    return (
      programs.length > 0 &&
      (name === 'make' || descendants[0]?.file !== step.file) &&
      programs.every(
        (one) =>
          isCovered(one) || runsNodeJs(one) || existsSync(join(one.folder, 'node_modules/.bin', one.name)),
      )
    );
  };
  return {
    name: (others[0] ?? steps[0])?.name ?? nameOfProgram(options.file),
    waitsFor: isSequential && isOnlyNode ? 'any' : isSequential && staysShell ? 'child' : 'none',
    uncovered: (areMissing ? [] : others).filter((step) => !isCovered(step)).map(({ name }) => name),
    isNode: isOnlyNode,
    // Look for `&` and setsid in the command's text. Linux needs no such guess, because /proc shows every
    // background program. A script of `npm run` is checked later, when npm spawns it.
    mayDetach:
      process.platform !== 'linux' &&
      !plan.runsOnlyNode &&
      plan.steps.some(
        (step) => step.origin !== 'guess' && (step.isInBackground || step.prefixes.includes('setsid')),
      ),
  };
}
