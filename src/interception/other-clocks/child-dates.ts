/**
 * Gives the Node.js processes and threads that a test starts in virtual time the test's date. They read its
 * offset from a file at each use, so they also follow later jumps. Their timers stay real.
 */
import { constants, openSync } from 'node:fs';
import { join } from 'node:path';
import threads from 'node:worker_threads';
import { patchIntlAndTemporal } from '../../runtime/clocks/clocks.js';
import { replaceDate } from '../../runtime/clocks/realm-date.js';
import { watchFileCalls } from '../../runtime/internals/file-calls.js';
import { type WorkerStartMessage, withPreloadModule } from '../../runtime/internals/workers.js';
import { Patches } from '../../runtime/patches.js';
import { isCallerGuarded } from '../guard/guard.js';
import { nodeOptionsInEnvFiles } from '../processes/env-files.js';
import { foreignProgramsIn, isOnNodeJs, stepsToCheck } from '../processes/foreign-programs.js';
import { type ToolKind, toolKindOf } from '../processes/known-tools.js';
import { hasPermissionModel, PRELOAD_PATH, requireFlagOf, withRequireFlag } from '../processes/preload.js';
import { type SpawnOptions, spawnEnvironmentOf, spawnPlanOf } from '../processes/spawn-plan.js';
import { watchStarts } from '../processes/starts.js';
import { DateHistory } from './date-history.js';
import { FileTimes } from './file-times.js';

/** The name of the environment variable, or of a thread's environment data, with the path of the DateHistory. */
const DATE_VARIABLE = 'REDIS_TEST_CLUSTER_DATE_FILE';
/** The known tools that store, compare or print the date. */
const KINDS_WITH_CLOCK: readonly (ToolKind | undefined)[] = [
  'database',
  'orm',
  'container',
  'browser',
  'versionControl',
];

/**
 * Returns the name of a program in this command that reads the real date; null if there is none.
 * @param hasPreload whether Node.js gets the test's date.
 */
export function programWithOwnClock(
  options: SpawnOptions,
  hasPreload = PRELOAD_PATH !== null,
): string | null {
  const { steps, keepsPreload } = spawnPlanOf(options);
  const own = stepsToCheck(steps);
  const known = own.find(
    (step) =>
      step.name === 'date' ||
      KINDS_WITH_CLOCK.includes(toolKindOf(step.name)) ||
      (!(hasPreload && keepsPreload) && isOnNodeJs(step)),
  );
  return (known ?? foreignProgramsIn(own)[0])?.name ?? null;
}

/** Returns the path of the DateHistory, or null if it cannot be shared. */
type HistoryPath = () => string | null;

/** Returns the options of a child that gets the date if it runs Node.js. */
export function withDateOfTest(options: SpawnOptions, historyPath: HistoryPath): SpawnOptions {
  const { steps, programs, keepsPreload } = spawnPlanOf(options);
  const path = PRELOAD_PATH !== null && keepsPreload && steps.some(isOnNodeJs) ? historyPath() : null;
  if (path === null) return options;
  const variables = spawnEnvironmentOf(options);
  variables[DATE_VARIABLE] = path;
  // The preload script of the guard also takes over the date.
  if (!isCallerGuarded())
    variables['NODE_OPTIONS'] = withRequireFlag(
      requireFlagOf(entryOf('date-child.cjs')),
      variables['NODE_OPTIONS'] ?? nodeOptionsInEnvFiles(programs),
    );
  return { ...options, envPairs: Object.entries(variables).map(([name, value]) => `${name}=${value}`) };
}

/**
 * Sends a worker thread its script, together with the date.
 * @returns false if the thread cannot get the date, and nothing was sent.
 */
export function startWithDateOfTest(
  start: WorkerStartMessage,
  historyPath: HistoryPath,
  send: (start: WorkerStartMessage) => void,
): boolean {
  if (PRELOAD_PATH === null || hasPermissionModel(process.execArgv)) return false;
  const message = isCallerGuarded()
    ? start
    : withPreloadModule(start, entryOf('date-child.cjs'), entryOf('date-thread.cjs'));
  const path = message && historyPath();
  if (message === undefined || !path) return false;
  const usual = threads.getEnvironmentData(DATE_VARIABLE);
  threads.setEnvironmentData(DATE_VARIABLE, path);
  try {
    send(message);
  } finally {
    threads.setEnvironmentData(DATE_VARIABLE, usual);
  }
  return true;
}

/** Puts this process or thread on the date of the test that has started it, if there is one. @public */
export function inheritDate(): void {
  const { env } = process;
  const path = threads.isMainThread ? env[DATE_VARIABLE] : threads.getEnvironmentData(DATE_VARIABLE);
  if (typeof path !== 'string') return;
  // The child sees the environment that it was given.
  const flag = requireFlagOf(entryOf('date-child.cjs'));
  if (threads.isMainThread) delete env[DATE_VARIABLE];
  if (env['NODE_OPTIONS'] === flag) delete env['NODE_OPTIONS'];
  else if (env['NODE_OPTIONS']?.includes(flag))
    env['NODE_OPTIONS'] = env['NODE_OPTIONS'].replace(flag, '').trim();
  const history = new DateHistory(Date.now, 0);
  try {
    history.shareThrough(openSync(path, constants.O_RDWR | constants.O_APPEND));
  } catch {
    // The test's virtual time has ended.
    return;
  }
  const readDateMs = replaceDate(globalThis, (realMs) => realMs + history.latestOffsetMs);
  const files = new FileTimes(history, () => history.latestOffsetMs);
  const patches = new Patches();
  patchIntlAndTemporal(patches, () => ({ readDateMs }), globalThis);
  watchFileCalls(patches, () => files);
  watchStarts(patches, () => ({
    beforeSpawn: (options) => withDateOfTest(options, () => path),
    startWorker: (start, send) => startWithDateOfTest(start, () => path, send) || send(start),
  }));
}

function entryOf(name: string): string {
  return join(PRELOAD_PATH ?? '', '..', name);
}
