/** What a child process is going to do, as far as its command line shows. It is worked out once for each spawn. */
import { resolve } from 'node:path';
import { withRealFiles } from '../../runtime/real-files.js';
import { predictProgramCalls } from '../../shell/predict.js';
import type { ProgramCall } from '../../shell/program-call.js';
import type { Variables } from '../addresses/environment.js';
import { hasPermissionModel, withoutPreload } from './preload.js';
import { runsNodeJs } from './program-paths.js';
import { scriptsRunBy } from './script-files.js';
import { type ServerCommandLine, serverStartedBy } from './server-starts.js';
import { removeWrappers } from './wrappers.js';

/** The normalized options that node:child_process passes internally for every spawn, in Node.js 20 to 26. */
export interface SpawnOptions {
  readonly file: string;
  readonly args: string[];
  readonly envPairs: string[];
  readonly cwd?: string;
}

export interface SpawnPlan {
  /** All commands that the child may run, including those in script files. */
  readonly steps: readonly ProgramCall[];
  /** The program calls on the command line itself: the child's program, or those that its shell runs. */
  readonly programs: readonly ProgramCall[];
  readonly hasShell: boolean;
  readonly runsOnlyNode: boolean;
  /** Whether the child can load the preload script, which the permission model of Node.js prevents. */
  readonly keepsPreload: boolean;
  readonly servers: readonly ServerCommandLine[];
}

/**
 * Caches the plan of each spawn by its `args` array, which Node.js creates anew and all interceptors share.
 */
const plans = new WeakMap<object, SpawnPlan>();

export function isSpawnOptions(given: unknown): given is SpawnOptions {
  return Array.isArray(Object(given).args) && Array.isArray(Object(given).envPairs);
}

export function spawnPlanOf(options: SpawnOptions): SpawnPlan {
  const plan = plans.get(options.args) ?? withRealFiles(() => newPlan(options));
  plans.set(options.args, plan);
  return plan;
}

/** The plan with every script read, also those that do not mention Redis or Node.js. */
export function completePlanOf(options: SpawnOptions): SpawnPlan {
  return withRealFiles(() => newPlan(options, true));
}

function newPlan(options: SpawnOptions, isComplete = false): SpawnPlan {
  const variables = userEnvironmentOf(options);
  const folder = folderOf(options);
  const argv = [options.file, ...options.args.slice(1)].map(String);
  const all = predictProgramCalls(argv, {
    variables: { ...variables, PATH: variables['PATH'] ?? variables['Path'] ?? process.env['PATH'] },
    folder,
    scriptsOf: (step, file) => scriptsRunBy(step, file, folder, isComplete),
  });
  const hasShell = all[1]?.origin === 'command';
  const steps = all.slice(Number(hasShell));
  const programs = steps.filter(({ origin, words }) => origin === 'command' && words.length > 0);
  return {
    steps,
    programs,
    hasShell,
    runsOnlyNode: programs.length > 0 && programs.every((step) => step.name === 'cd' || runsNodeJs(step)),
    keepsPreload: !hasPermissionModel([...argv, variables['NODE_OPTIONS'] ?? '']),
    servers: steps.flatMap((step) => (step.origin !== 'guess' && serverStartedBy(step)) || []),
  };
}

function folderOf({ cwd }: SpawnOptions): string {
  try {
    return resolve(cwd ?? '');
  } catch {
    // The working directory has been removed, which does not keep a child from starting.
    return '/';
  }
}

export function spawnEnvironmentOf({ envPairs }: SpawnOptions): Variables {
  return Object.fromEntries(envPairs.map((pair) => pair.split(/(?<=.)=(.*)/s, 2)));
}

/**
 * Returns a child's environment without the preload and the PATH wrappers, which process.env has under `run`.
 */
export function userEnvironmentOf(options: SpawnOptions): Variables {
  const variables = spawnEnvironmentOf(options);
  variables['NODE_OPTIONS'] = withoutPreload(variables['NODE_OPTIONS']);
  if (variables['NODE_OPTIONS'] === undefined) delete variables['NODE_OPTIONS'];
  removeWrappers(variables);
  return variables;
}
