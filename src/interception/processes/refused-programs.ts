/** Keeps a program that cannot be redirected from starting while it could reach a real server. */

import { WANTS_REAL_SERVER } from '../../kit/backends/engine-variable.js';
import { formatAddress } from '../../kit/routing-rules/hosts.js';
import { nameOfProgram, type ProgramCall } from '../../shell/program-call.js';
import type { AddressBook } from '../addresses/address-book.js';
import { realServerAt } from '../addresses/real-servers.js';
import { foreignProgramsIn, isOnNodeJs, stepsToCheck } from './foreign-programs.js';
import { isPlainTool, SCRIPT } from './plain-tools.js';
import { bypassesCliWrapper, stepThatDropsPreload } from './preload-in-scripts.js';
import { completePlanOf, type SpawnOptions, spawnPlanOf, userEnvironmentOf } from './spawn-plan.js';
import { isWrappedClient } from './wrappers.js';

/** The name to list in `allowPrograms`, and the reason why that program is not redirected. */
type Unredirected = readonly [name: string, why: string];

/**
 * Returns the message that refuses a spawn, or undefined if it may start.
 * @param hasNodeWrapper whether the wrapper of `node` restores the preload, as it does under `run`.
 */
export function refusalOfSpawn(
  options: SpawnOptions,
  book: AddressBook,
  hasNodeWrapper: boolean,
): string | undefined {
  const { runsOnlyNode, keepsPreload } = spawnPlanOf(options);
  if (runsOnlyNode && keepsPreload) return undefined;
  const variables = userEnvironmentOf(options);
  const server = WANTS_REAL_SERVER in variables ? undefined : realServerAt(book);
  if (server === undefined) return undefined;

  const allowed = book.data.allowedPrograms ?? [];
  const isAllowed = (step: ProgramCall): boolean =>
    allowed.map(nameOfProgram).some((name) => name === step.name || name === scriptOf(step));
  const steps = stepsToCheck(completePlanOf(options).steps, isAllowed);
  const path = variables['PATH'];
  const foreign = foreignProgramsIn(steps).find(
    (step) => !isAllowed(step) && !isPlainTool(step, server.port),
  );
  const found: Unredirected | undefined =
    (foreign && [scriptOf(foreign) ?? foreign.name, 'it is not a Node.js program']) ??
    (keepsPreload ? undefined : restrictedIn(steps)) ??
    bypassingClientIn(steps, path) ??
    nodeWithoutPreloadIn(steps, hasNodeWrapper ? path : undefined);
  if (found === undefined) return undefined;
  const [name, why] = found;
  const list = [...allowed, name].map((one) => JSON.stringify(one)).join(', ');
  return `${JSON.stringify(name)} was not started, because it could change the data of the real server at ${formatAddress(server)}. Its connections cannot be redirected, because ${why}. If it does not use Redis, or takes the address from REDIS_URL, add "redisTestCluster": { "allowPrograms": [${list}] } to package.json. Otherwise stop that server.`;
}

/** The name of the script that an interpreter gets, as in `python3 -u seed.py`. */
function scriptOf({ words }: ProgramCall): string | undefined {
  const script = words.slice(1).find((word) => !word.startsWith('-'));
  return script !== undefined && SCRIPT.test(script) ? nameOfProgram(script) : undefined;
}

/** Under the permission model, a command gets neither the preload nor the wrappers. */
function restrictedIn(steps: readonly ProgramCall[]): Unredirected | undefined {
  const step = steps.find((one) => one.words.length > 0 && (isOnNodeJs(one) || isWrappedClient(one.name)));
  return step && [scriptOf(step) ?? step.name, 'its command uses the permission model of Node.js'];
}

function bypassingClientIn(
  steps: readonly ProgramCall[],
  path: string | undefined,
): Unredirected | undefined {
  const step = steps.find((one) => isWrappedClient(one.name) && bypassesCliWrapper([one], path));
  return step && [step.name, 'it is called by its path, or with a PATH of its own'];
}

function nodeWithoutPreloadIn(
  steps: readonly ProgramCall[],
  wrappedPath: string | undefined,
): Unredirected | undefined {
  const dropping = stepThatDropsPreload(steps, wrappedPath);
  if (dropping === undefined) return undefined;
  const step = steps.slice(steps.indexOf(dropping)).find((one) => one.words.length > 0 && isOnNodeJs(one));
  const where = dropping.file === undefined ? 'its script' : JSON.stringify(dropping.file);
  return step && [scriptOf(step) ?? step.name, `${where} replaces NODE_OPTIONS instead of adding to it`];
}
