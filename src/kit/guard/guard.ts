/**
 * The guard intercepts a thread's connections to Redis addresses. It is active from the first load of
 * redis-test-cluster/setup until the thread ends. This module is loaded outside the sandboxes of runners such
 * as Jest. It therefore outlives the test files, and keeps none of them in memory.
 */

import { getEnvironmentData, isMainThread, setEnvironmentData } from 'node:worker_threads';
import { TestFiles } from '../../runners/test-files.js';
import { Patches } from '../../runtime/patches.js';
import { perThread } from '../../runtime/thread.js';
import { warnOnce } from '../../runtime/warn-once.js';
import type { ComposeTargets } from '../addresses/address-book.js';
import { noteListeners } from '../addresses/listeners.js';
import type { Replacement } from '../addresses/urls.js';
import { patchChildren } from '../processes/children.js';
import { warnOfIgnoredOptions } from '../processes/env-files.js';
import {
  INHERITED,
  type Inheritance,
  inheritanceOf,
  type LauncherLink,
  type LinkSource,
} from '../processes/inheritance.js';
import { patchModuleHooks } from '../processes/module-hooks.js';
import { PRELOAD, ticketIn, withoutPreload } from '../processes/preload.js';
import { patchWorkers } from '../processes/workers.js';
import { NODE, removeWrappers } from '../processes/wrappers.js';
import { addressIn } from '../routing/connect.js';
import type { Address } from '../routing/hosts.js';
import { joinRouter } from '../routing/router.js';
import { patchBackstop } from './backstop.js';
import { Boundary } from './boundary.js';
import type { Expectation } from './expectations.js';
import { nativeReplacement, patchGlide } from './native-clients.js';
import { RemoteTcp } from './remote-tcp.js';
import { warnOfOpenSockets } from './too-late.js';
import {
  type RefusalSource,
  refuseUnlisted,
  refuseWithoutNodes,
  restWarningOf,
  UnlistedConnections,
} from './unlisted.js';

/** Loads open-clients.ts with the guard, outside the sandboxes. */
export { releaseClientsAfter, releaseClientsWhile, retainClients } from './open-clients.js';

interface Guard {
  readonly files: TestFiles<Boundary>;
  readonly patches: Patches;
}

/** The redirects and callbacks of a thread that runs under `redis-test-cluster run`. */
export interface Membership {
  /** The launcher's redirects, which apply unless a test file has its own. */
  readonly boundary: Boundary;
  readonly linkOf: LinkSource;
  refusalOf(address: Address, expected?: Expectation, compose?: ComposeTargets): Error | null;
  /** Has the launcher print a text, once for the whole run. */
  readonly notice: (text: string) => void;
  /** Called before a native client, such as valkey-glide, connects without a Node.js socket. */
  onNativeClient(expected: Expectation): void;
}

const state = perThread('guard', () => ({
  guard: null as Guard | null,
  membership: null as Membership | null,
}));

/**
 * Installs the guard under `redis-test-cluster run`, so that this thread reaches only the Redis servers that
 * the launcher knows of.
 * @returns the guard's patches.
 */
export function guardThread(membership: Membership): Patches {
  state.membership = membership;
  return installed().patches;
}

/**
 * Installs the redirects of a test file, so that connections to Redis addresses wait for the file's nodes.
 * Call it before any `await`.
 * @param globals the global object of the test file.
 */
export function guardFile(globals: typeof globalThis): Boundary {
  const { files } = installed();
  const boundary = new Boundary(globals.process);
  // Keep the list of servers that the previous test file has started. A list inherited from a parent process
  // is not kept, because it includes the parent's nodes.
  const { latest } = files;
  if (latest?.isInherited === false) boundary.keepServersOf(latest);
  files.add(globals, boundary);
  return boundary;
}

/**
 * Redirects Redis addresses to the parent's nodes, in a child process or worker thread of a test.
 * @param join connects to the `redis-test-cluster run` process. Only the preload script passes it.
 * @returns true if this process or thread now uses a test's nodes, and 'missed' if a test has started it but
 * could not pass the redirects on. Otherwise false, also if it uses the nodes of `run`.
 */
export function followParent(join?: (link: LauncherLink) => void): boolean | 'missed' {
  if (state.guard?.files.latest?.isInherited === true) return true;
  if (state.membership !== null) return false;
  const text = isMainThread ? process.env[INHERITED] : (getEnvironmentData(INHERITED) as string | undefined);
  const isPreloaded = isMainThread && join !== undefined;
  if (!text && !isPreloaded) return text === '' && !isMainThread ? 'missed' : false;
  const inheritance = text
    ? (JSON.parse(text) as Inheritance)
    : inheritanceOf(ticketIn(process.env['NODE_OPTIONS']));
  hideTraces(inheritance);
  if (inheritance.launcher !== undefined) join?.(inheritance.launcher);
  const { files, patches } = installed();
  const shared =
    inheritance.launcher?.usesItsNodes === true
      ? (state.membership as Membership | null)?.boundary
      : undefined;
  const boundary = shared ?? new Boundary(process, inheritance);
  if (shared === undefined) files.add(globalThis, boundary);
  warnOfOpenSockets(boundary.book);
  // Store the redirects where new threads inherit them. The loader thread of module.register() needs this. It
  // runs our preload script, but Node.js starts it without our patched Worker class.
  const launcher = inheritance.launcher && { ...inheritance.launcher, token: null, variables: {} };
  const nodeOptions = process.env['NODE_OPTIONS'] ?? null;
  setEnvironmentData(INHERITED, JSON.stringify({ ...inheritance, nodeOptions, launcher }));
  patchGlide(
    patches,
    () => ((files.latest ?? shared) === boundary ? boundary : undefined),
    refusalOf,
    (expected) => state.membership?.onNativeClient(expected),
  );
  return shared === undefined;
}

/** Returns the current mapping from redirected to real addresses, for the wrapper of redis-cli. */
export async function presentReplacement(): Promise<Replacement> {
  const boundary = presentBoundary();
  return boundary === undefined ? () => undefined : await nativeReplacement(boundary, refusalOf);
}

function refusalOf(address: Address, expected?: Expectation): ReturnType<RefusalSource> {
  const boundary = presentBoundary();
  if (boundary?.isCutOff === true) return refuseWithoutNodes(address);
  if (state.membership !== null)
    return state.membership.refusalOf(address, expected, boundary?.book.data.compose);
  if (boundary?.book.data.isStrict !== true) return undefined;
  return boundary.book.isMeantAsReal(address) ? null : refuseUnlisted(address, expected);
}

function presentBoundary(): Boundary | undefined {
  return state.guard?.files.latest ?? state.membership?.boundary;
}

/**
 * Removes this package's variables and flags, so that a child sees the environment that it was given. They
 * are added again when it spawns. A process under `run` keeps the preload and the PATH wrappers, because a
 * task runner may start its tasks from native code.
 */
function hideTraces({ nodeOptions = null, launcher }: Inheritance): void {
  const { env, execArgv } = process;
  if (isMainThread) delete env[INHERITED];
  if (launcher === undefined) removeWrappers(env);
  delete env[NODE];
  for (const [name, value] of Object.entries(launcher?.variables ?? {}))
    if (env[name] === value) delete env[name];
  if (execArgv[1] === PRELOAD) execArgv.splice(0, 2);
  // Take our --require flag out of NODE_OPTIONS. A process edits the current value, because a shell may have
  // changed it since the spawn. A worker thread restores the value that its parent saved, because the
  // thread's own copy may lack the process-wide flags.
  const present = env['NODE_OPTIONS'];
  if (present === undefined || withoutPreload(present) === present) return;
  const given = isMainThread ? (withoutPreload(present) ?? (nodeOptions === '' ? '' : null)) : nodeOptions;
  if (given === null && isMainThread) warnOfIgnoredOptions();
  if (isMainThread && launcher !== undefined) return;
  if (given === null) delete env['NODE_OPTIONS'];
  else env['NODE_OPTIONS'] = given;
}

function installed(): Guard {
  if (state.guard !== null) return state.guard;
  const patches = new Patches();
  const files = new TestFiles<Boundary>(patches);
  state.guard = { files, patches };
  patches.apply(() => {
    const boundaryOf = (args: readonly unknown[]): Boundary | undefined =>
      files.ofCaller(args) ?? state.membership?.boundary;
    const linkOf: LinkSource = (boundary, environment) => state.membership?.linkOf(boundary, environment);
    // The address is checked again at the first write, because a test may create its client first and then
    // listen at that address in the same tick.
    const unlisted = new UnlistedConnections(patches, (address) =>
      presentBoundary()?.book.own.stateOf(address) === 'open' ? null : refusalOf(address),
    );
    const routed = patchBackstop(patches, () => boundaryOf([])?.book);
    const remote = new RemoteTcp(patches, () => boundaryOf([])?.member);
    joinRouter({
      isLast: true,
      rulesFor: (args) => boundaryOf(args)?.rules ?? [],
      onRouted: (socket, options) => boundaryOf([options])?.noteRouted(socket, addressIn(options)),
      onRealConnection(socket, options, isRouted) {
        routed.add(socket);
        unlisted.forget(socket);
        const boundary = boundaryOf([options]);
        const address = addressIn(options);
        if (isRouted) boundary?.noteConnecting(socket);
        else if (boundary?.book.isMeantAsReal(address) === false) {
          unlisted.watch(socket, address, boundary.book.data.compose);
          const variable = boundary.book.restVariableOf(address);
          if (variable !== undefined)
            (state.membership?.notice ?? warnOnce)(restWarningOf(address, variable));
        }
      },
      onTlsAround(socket, secure) {
        unlisted.watchInstead(socket, secure);
        remote.onTlsAround(socket, secure);
      },
    });
    noteListeners(patches, () => files.latest?.book);
    patchChildren(patches, () => boundaryOf([]), linkOf);
    patchWorkers(patches, () => boundaryOf([]), linkOf);
    patchModuleHooks(patches, () => boundaryOf([]));
  });
  return state.guard;
}
