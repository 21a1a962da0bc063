/** Classifies a child process by its command line: whether it gets the redirects, and what it waits for. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { foreignProgramsIn, stepsToCheck } from '../../interception/processes/foreign-programs.js';
import { toolKindOf } from '../../interception/processes/known-tools.js';
import { isPlainTool } from '../../interception/processes/plain-tools.js';
import { runsNodeJs } from '../../interception/processes/program-paths.js';
import {
  type SpawnOptions,
  spawnEnvironmentOf,
  spawnPlanOf,
} from '../../interception/processes/spawn-plan.js';
import { LIBRARIES } from '../../runtime/libraries.js';
import { withRealFiles } from '../../runtime/real-files.js';
import { nameOfProgram, type ProgramCall } from '../../shell/program-call.js';
import type { Journal } from './journal.js';
import type { StartedChild } from './protocol.js';

const INCLUDES = /^(\.|source|eval)$/;

/** Matches esbuild, which stays in the background, and which its library ref()s only during a request. */
export const ESBUILD_SERVICE = LIBRARIES.esbuild.service;

export interface SpawnedProgram extends Pick<StartedChild, 'name' | 'waitsFor'> {
  /** The names of the command's programs that get no redirects, and may connect to Redis or start it. */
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
  const checked = plan.runsOnlyNode ? [] : stepsToCheck(plan.steps);
  const containers = checked.filter(({ name }) => toolKindOf(name) === 'container');
  const foreign = withRealFiles(() => foreignProgramsIn(checked).filter((step) => !isPlainTool(step)));
  return {
    name: (others[0] ?? steps[0])?.name ?? nameOfProgram(options.file),
    waitsFor: isSequential && isOnlyNode ? 'any' : isSequential && staysShell ? 'child' : 'none',
    uncovered: [...new Set([...foreign, ...containers].map(({ name }) => name))],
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
