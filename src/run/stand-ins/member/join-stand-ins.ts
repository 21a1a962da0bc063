/**
 * Hooks Testcontainers, redis-memory-server and spawn() in each process of a run, so that they get built-in
 * servers. The code for a library loads when that library first starts a server.
 */
import type { ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { threadId } from 'node:worker_threads';
import { PRELOAD_PATH } from '../../../interception/processes/preload.js';
import {
  isSpawnOptions,
  type SpawnOptions,
  spawnPlanOf,
} from '../../../interception/processes/spawn-plan.js';
import type { PatchTarget } from '../../../runtime/catalogue.js';
import { type LoadedModule, watchModules } from '../../../runtime/module-loads.js';
import { Patches } from '../../../runtime/patches.js';
import { withRealFiles } from '../../../runtime/real-files.js';
import type { PatchHandler } from '../../../runtime/registry.js';
import type { Journal } from '../../member/journal.js';
import { machineClockMs } from '../../member/protocol.js';
import type { Redirects } from '../../member/redirects.js';
import { findProgram, programFolderIn, READY_FILE_VARIABLE, writeProgram } from './program-files.js';
import type { ContainerBuilder, TestcontainersLibrary, WaitArguments } from './testcontainers.js';

/**
 * Matches the files to hook in Testcontainers and redis-memory-server. Package names are left out, because an
 * npm alias changes them. Before release 10, Testcontainers has its code in dist.
 */
const LIBRARIES =
  /[\\/](build|dist|dist[\\/]src)[\\/](generic-container[\\/])?generic-container\.js$|[\\/]lib[\\/]util[\\/]RedisBinary\.js$/;
const SERVER = /(redis|valkey)-(server|sentinel)/;
/** Real time after which spawn() returns although the server is not ready. */
const LONGEST_START_MS = 5000;
// The original Atomics.wait() is saved here, because it is later patched to follow the shared clock.
const { wait } = Atomics;

type HoldTimers = <Result>(wait: () => Result) => Result;

/** Installs the hooks that replace Redis containers and programs. Call it within patches.apply(). */
export function installStandInHooks(
  patches: Patches,
  folder: string,
  journal: Journal,
  redirects: Redirects,
  holdTimers: HoldTimers,
): void {
  const { hasStandIns } = redirects.services;
  watchModules(patches, LIBRARIES, (path, module) => {
    if (path.endsWith('container.js')) hookTestcontainers(module, { folder, journal, redirects });
    else if (hasStandIns) hookMemoryServer(module, folder);
  });
  if (hasStandIns) awaitSpawnedServers(patches, folder, journal, holdTimers);
  redirects.leavesRefusals = hasStandIns && wrapsStandIn(folder);
}

/**
 * Whether this process is preparing a call of our emulated redis-cli, as opposed to a real one. Such a
 * process runs cli-address.cjs, which rewrites the address in the arguments of redis-cli.
 */
function wrapsStandIn(folder: string): boolean {
  if (
    PRELOAD_PATH === null ||
    resolve(process.argv[1] ?? '') !== join(dirname(PRELOAD_PATH), 'thread', 'cli-address.cjs')
  )
    return false;
  const places = (process.env['PATH'] ?? '').split(delimiter);
  const list = places
    .filter((one) => !one.startsWith(join(dirname(PRELOAD_PATH as string), 'wrappers')))
    .join(delimiter);
  return findProgram(process.argv[2] ?? '', list, '')?.startsWith(programFolderIn(folder)) === true;
}

function hookTestcontainers(module: LoadedModule, member: TestcontainersLibrary['member']): void {
  const { GenericContainer } = Object(module.exports);
  if (typeof GenericContainer?.prototype?.start !== 'function') return;
  let library: TestcontainersLibrary;
  let waits: object;
  try {
    // These modules are required now, because Jest can reset its module registry later. Their imports are
    // circular, so the reaper's exports may still be empty.
    const client = module.require('../container-runtime/clients/client') as Record<
      string,
      TestcontainersLibrary['findClient']
    >;
    library = {
      member,
      findClient: (client['getContainerRuntimeClient'] as TestcontainersLibrary['findClient']).bind(client),
      containerClient: module.require('../container-runtime/clients/container/docker-container-client'),
      reaper: module.require('../reaper/reaper'),
      tar: () => module.require('tar-fs'),
    } as TestcontainersLibrary;
    waits = module.require('../wait-strategies/wait-for-container') as object;
    // The function is patched at once, because the suite may import it by name before it starts a container.
    hook('testcontainers.getContainerRuntimeClient', () => library.findClient(), client);
  } catch {
    const text = 'This release of Testcontainers is not recognised, so all its containers go to Docker.';
    member.journal.appendOnce({ kind: 'notice', text: `${text} Stand-ins need release 10, 11 or 12.` });
    return;
  }
  const startOrStandIn: PatchHandler = async (real, self) => {
    const { startContainer } = await import('./testcontainers.js');
    return await startContainer(library, self as ContainerBuilder, () =>
      (real as ContainerBuilder['start']).call(self as ContainerBuilder),
    );
  };
  hook('GenericContainer.prototype.start', startOrStandIn, GenericContainer);
  const waitAndAllowPorts: PatchHandler = async (real, self, args) => {
    const { waitForContainer } = await import('./testcontainers.js');
    return await waitForContainer(library, args as WaitArguments, () => real.apply(self, args));
  };
  hook('testcontainers.waitForContainer', waitAndAllowPorts, waits);
}

/** Gives redis-memory-server a stand-in script instead of a download, unless its `systemBinary` is set. */
function hookMemoryServer({ exports }: LoadedModule, folder: string): void {
  const pathOfStandIn: PatchHandler = (_real, _self, [options]) => {
    const { version } = Object(options) as { version?: unknown };
    const tag = /^\d[\w.-]*$/.test(String(version)) ? version : 'latest';
    const identity = { folder, program: 'redis-server', image: `redis:${tag}`, lacksModules: true };
    return Promise.resolve(writeProgram(`memory-server-${tag}`, identity));
  };
  hook('RedisBinary.getDownloadPath', pathOfStandIn, Object(Object(exports).default));
}

/**
 * Patches one loaded copy of a library permanently. The thread's shared Patches object is not used, because
 * it would keep each Jest sandbox in memory.
 */
function hook(target: PatchTarget, handler: PatchHandler, root: object): void {
  new Patches().intercept(target, handler, root);
}

/**
 * Makes spawn() of an emulated redis-server block until the server is ready. Timers are paused meanwhile. A
 * real server starts within milliseconds, so suites sleep only briefly before they connect. The emulated one
 * takes longer, because it has to start Node.js.
 */
function awaitSpawnedServers(
  patches: Patches,
  folder: string,
  journal: Journal,
  holdTimers: HoldTimers,
): void {
  let count = 0;
  patches.intercept('child_process.ChildProcess.prototype.spawn', (real, self, args) => {
    const options = Object(args[0]) as SpawnOptions;
    const argv = withRealFiles(() => argumentsOfStandIn(options, folder));
    if (argv === null) return real.apply(self, args);
    const file = join(programFolderIn(folder), `ready-${process.pid}-${threadId}-${count++}`);
    const result = holdTimers(() =>
      real.call(self, { ...options, envPairs: [...options.envPairs, `${READY_FILE_VARIABLE}=${file}`] }),
    );
    const { pid, stdin } = self as ChildProcess;
    if (pid === undefined) return result;
    const awaitReady = (): void => {
      const [cell, endMs] = [new Int32Array(new SharedArrayBuffer(4)), machineClockMs() + LONGEST_START_MS];
      while (!withRealFiles(() => existsSync(file)) && machineClockMs() < endMs) wait(cell, 0, 0, 2);
      journal.catchUp();
    };
    // `redis-server -` cannot start before it has read its configuration from standard input. So wait for
    // such a server only after the caller has closed that stream.
    if (argv.includes('-') || argv[0] === '/dev/stdin') stdin?.once('finish', () => holdTimers(awaitReady));
    else holdTimers(awaitReady);
    return result;
  });
  patches.intercept('spawn_sync.spawn', (real, self, args) => {
    const options = Object(args[0]) as SpawnOptions;
    const run = (): unknown => real.apply(self, args);
    if (withRealFiles(() => argumentsOfStandIn(options, folder)) === null) return run();
    // Pause the timers during spawnSync() only if it runs nothing but the server. The time that other
    // commands take, such as `sleep`, must still pass.
    return spawnPlanOf(options).programs.filter(({ name }) => name !== 'cd').length === 1
      ? holdTimers(run)
      : run();
  });
}

/** Returns the server's arguments if a spawn starts a stand-in server, and otherwise null. */
function argumentsOfStandIn(options: SpawnOptions, folder: string): readonly string[] | null {
  const step = isSpawnOptions(options)
    ? spawnPlanOf(options).programs.find((one) => one.name !== 'cd' && !one.isSubstituted)
    : undefined;
  if (step === undefined || !SERVER.test(step.name)) return null;
  const [program = '', ...rest] = step.words;
  return findProgram(program, step.path ?? '', step.folder)?.startsWith(programFolderIn(folder))
    ? rest
    : null;
}
