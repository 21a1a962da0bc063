/**
 * The guard intercepts a thread's connections to Redis addresses. It is active from the first load of
 * redis-test-cluster/setup, or from the runner's configuration, until the thread ends. This module is loaded outside the sandboxes of runners such
 * as Jest. It therefore outlives the test files, and keeps none of them in memory.
 */

import type { Socket } from 'node:net';
import { getEnvironmentData, isMainThread, setEnvironmentData } from 'node:worker_threads';
import type { Address } from '../../kit/routing-rules/hosts.js';
import { TestFileRegistry } from '../../runners/test-files.js';
import { isIntercepted, isMocked } from '../../runtime/internals/sockets.js';
import { systemError } from '../../runtime/net/system-errors.js';
import { Patches } from '../../runtime/patches.js';
import { perThread } from '../../runtime/thread.js';
import { warnOnce } from '../../runtime/warn-once.js';
import type { AddressBook, ComposeTargets } from '../addresses/address-book.js';
import { trackContainerPorts } from '../addresses/containers.js';
import { trackListeningServers } from '../addresses/listeners.js';
import type { AddressMapper } from '../addresses/urls.js';
import { patchChildProcesses } from '../processes/children.js';
import { warnOfIgnoredNodeOptions } from '../processes/env-files.js';
import {
  type InheritedRedirects,
  type LauncherLink,
  type LauncherLinkSource,
  REDIRECTS_VARIABLE,
  redirectsFromPreload,
} from '../processes/inheritance.js';
import { patchModuleHooks } from '../processes/module-hooks.js';
import { PRELOAD_PATH, preloadPathsIn, withoutPreload } from '../processes/preload.js';
import { patchWorkers } from '../processes/workers.js';
import { NODE_PATH_VARIABLE, removeWrappers } from '../processes/wrappers.js';
import { addressInOptions } from '../routing/connect.js';
import { joinRouter } from '../routing/router.js';
import { refuseBypassedConnections } from './bypassed-connections.js';
import { closeEarlyConnections } from './early-connections.js';
import type { ExpectedTopology } from './expected-topology.js';
import { nativeAddressMapper, patchGlide } from './native-clients.js';
import { Redirector, type RunnerNodesSource } from './redirector.js';
import { RemoteTcpFaults } from './remote-tcp.js';
import { refuseUnlisted, refuseWithoutNodes, restServiceRefusal, UnlistedConnections } from './unlisted.js';

/** Loads open-clients.ts with the guard, outside the sandboxes. */
export { refClientsAgain, unrefClientsAfter, unrefClientsWhile } from './open-clients.js';

interface Guard {
  readonly files: TestFileRegistry<Redirector>;
  readonly patches: Patches;
  /** Checks a connection to an address that is neither redirected nor listed. */
  watch(socket: Socket, address: Address, book: AddressBook): void;
}

/** The redirects and callbacks of a thread that runs under `redis-test-cluster run`. */
export interface RunMemberHooks {
  /** The launcher's redirects, which apply unless a test file has its own. */
  readonly redirector: Redirector;
  readonly linkOf: LauncherLinkSource;
  refusalOf(address: Address, expected?: ExpectedTopology, compose?: ComposeTargets): Error | null;
  /** Has the launcher print a text, once for the whole run. */
  readonly notice: (text: string) => void;
  /** Called before a native client, such as valkey-glide, connects without a Node.js socket. */
  onNativeClient(expected: ExpectedTopology): void;
}

const state = perThread('guard', () => ({
  guard: null as Guard | null,
  membership: null as RunMemberHooks | null,
  /** The redirects of a runner's main process, there and in its descendants. They apply outside of test files. */
  runner: null as Redirector | null,
  /** Whether this thread has got its redirects from its parent, before its own code ran. */
  hasInherited: false,
}));

/**
 * Installs the guard under `redis-test-cluster run`, so that this thread reaches only the Redis servers that
 * the launcher knows of.
 * @returns the guard's patches.
 */
export function guardThread(membership: RunMemberHooks): Patches {
  state.membership = membership;
  return installed().patches;
}

/**
 * Installs the guard in the main process of a runner. Its workers inherit it.
 * @param folders those from which the options are searched for.
 * @returns the redirects; undefined if `run` or a test has started this process.
 */
export function guardRunner(folders: readonly string[], nodes: RunnerNodesSource): Redirector | undefined {
  if (state.runner === null && isGuardedFromStart()) return undefined;
  installed();
  if (state.runner === null) {
    state.runner = new Redirector(process);
    state.runner.serveRunner(nodes);
  }
  const { data } = state.runner.book;
  data.runnerFolders = [...new Set([...(data.runnerFolders ?? []), ...folders])];
  return state.runner;
}

/** Whether the guard has also covered the code that runs before the setup entry, such as a global setup. */
export function isGuardedFromStart(): boolean {
  return outerRedirector() !== undefined || state.hasInherited;
}

/** Whether the guard decides where the connections of the calling code go. */
export function isCallerGuarded(): boolean {
  return (state.guard?.files.ofCaller([]) ?? outerRedirector()) !== undefined;
}

/** Applies the guard to the sockets that were opened before it. */
export function guardOpenSockets({ book }: Redirector): void {
  const { watch } = installed();
  closeEarlyConnections(book, (socket, address) => watch(socket, address, book));
}

/**
 * Installs the redirects of a test file, so that connections to Redis addresses wait for the file's nodes.
 * Call it before any `await`.
 * @param globals the global object of the test file.
 */
export function guardFile(globals: typeof globalThis): Redirector {
  const { files } = installed();
  const redirector = new Redirector(globals.process);
  // Keep the list of servers that the previous test file or the global setup has started. A list inherited
  // from a test is not kept, because it includes that test's nodes.
  const earlier = files.latest ?? state.runner;
  if (earlier !== null && (earlier.isOfRunner || !earlier.isInherited)) redirector.keepServersOf(earlier);
  // A runner shows what its worker prints, and would show each warning of a test twice.
  state.runner?.keepWarnings();
  files.add(globals, redirector);
  return redirector;
}

/**
 * Redirects Redis addresses to the parent's nodes, in a child process or worker thread of a test.
 * @param join connects to the `redis-test-cluster run` process. Only the preload script passes it.
 * @param nodes for a descendant of a runner, outside of test files. Only the preload script passes it.
 * @returns true if this process or thread now uses a test's nodes, and 'missed' if a test has started it but
 * could not pass the redirects on. Otherwise false, also if it uses the nodes of `run`.
 */
export function inheritRedirects(
  join?: (link: LauncherLink) => void,
  nodes?: RunnerNodesSource,
): boolean | 'missed' {
  if (state.guard?.files.latest?.isInherited === true) return true;
  if (outerRedirector() !== undefined) return false;
  const text = isMainThread
    ? process.env[REDIRECTS_VARIABLE]
    : (getEnvironmentData(REDIRECTS_VARIABLE) as string | undefined);
  const isPreloaded = isMainThread && join !== undefined;
  if (!text && !isPreloaded) return text === '' && !isMainThread ? 'missed' : false;
  const inheritance = text
    ? (JSON.parse(text) as InheritedRedirects)
    : redirectsFromPreload(preloadPathsIn(process.env['NODE_OPTIONS']));
  state.hasInherited = true;
  hideTraces(inheritance);
  if (inheritance.launcher !== undefined) join?.(inheritance.launcher);
  const { files } = installed();
  const shared =
    inheritance.launcher?.usesItsNodes === true
      ? (state.membership as RunMemberHooks | null)?.redirector
      : undefined;
  const redirector = shared ?? new Redirector(process, inheritance);
  if (redirector.isOfRunner && nodes !== undefined) redirector.serveRunner(nodes);
  if (redirector.isOfRunner) state.runner = redirector;
  else if (shared === undefined) files.add(globalThis, redirector);
  guardOpenSockets(redirector);
  // Store the redirects where new threads inherit them. The loader thread of module.register() needs this. It
  // runs our preload script, but Node.js starts it without our patched Worker class.
  const launcher = inheritance.launcher && { ...inheritance.launcher, token: null, variables: {} };
  const nodeOptions = process.env['NODE_OPTIONS'] ?? null;
  setEnvironmentData(REDIRECTS_VARIABLE, JSON.stringify({ ...inheritance, nodeOptions, launcher }));
  return files.latest === redirector;
}

/** Returns the current mapping from redirected to real addresses, for the wrapper of redis-cli. */
export async function currentAddressMapper(expected?: ExpectedTopology): Promise<AddressMapper> {
  const redirector = currentRedirector();
  return redirector === undefined
    ? () => undefined
    : await nativeAddressMapper(redirector, refusalOf, expected);
}

/** Whether this process belongs to a runner's code outside of test files, such as a global setup. */
export function isOutsideOfTestFiles(): boolean {
  return currentRedirector()?.isOfRunner === true;
}

function refusalOf(address: Address, expected?: ExpectedTopology): Error | null {
  const redirector = currentRedirector();
  if (redirector?.isCutOff === true) return refuseWithoutNodes(address);
  if (state.membership !== null)
    return state.membership.refusalOf(address, expected, redirector?.book.data.compose);
  return redirector?.book.isMeantAsReal(address) === false ? refuseUnlisted(address, expected) : null;
}

function currentRedirector(): Redirector | undefined {
  return state.guard?.files.latest ?? outerRedirector();
}

/** The redirects that apply unless a test file has its own. */
function outerRedirector(): Redirector | undefined {
  return state.membership?.redirector ?? state.runner ?? undefined;
}

/** Shows the user why something was refused, because applications often swallow the error. */
function reportRefusal(text: string): void {
  (state.membership?.notice ?? warnOnce)(text);
}

/** Ends a new connection to a REST service before its first request, unless a library mocks the socket. */
function refuseRestService(socket: Socket, address: Address, reason: string): void {
  process.nextTick(() => {
    if (isIntercepted(socket) || isMocked(socket) || socket.destroyed) return;
    const text = restServiceRefusal(address, reason);
    reportRefusal(text);
    socket.destroy(systemError('connect', 'ECONNREFUSED', `: ${text}`));
  });
}

/**
 * Removes this package's variables and flags, so that a child sees the environment that it was given. They
 * are added again when it spawns. A process under `run` keeps the preload and the PATH wrappers, because a
 * task runner may start its tasks from native code.
 */
function hideTraces({ nodeOptions = null, launcher }: InheritedRedirects): void {
  const { env, execArgv } = process;
  if (isMainThread) delete env[REDIRECTS_VARIABLE];
  if (launcher === undefined) removeWrappers(env);
  delete env[NODE_PATH_VARIABLE];
  for (const [name, value] of Object.entries(launcher?.variables ?? {}))
    if (env[name] === value) delete env[name];
  if (execArgv[1] === PRELOAD_PATH) execArgv.splice(0, 2);
  // Take our --require flag out of NODE_OPTIONS. A process edits the current value, because a shell may have
  // changed it since the spawn. A worker thread restores the value that its parent saved, because the
  // thread's own copy may lack the process-wide flags.
  const present = env['NODE_OPTIONS'];
  if (present === undefined || withoutPreload(present) === present) return;
  const given = isMainThread ? (withoutPreload(present) ?? (nodeOptions === '' ? '' : null)) : nodeOptions;
  if (given === null && isMainThread) warnOfIgnoredNodeOptions();
  if (isMainThread && launcher !== undefined) return;
  if (given === null) delete env['NODE_OPTIONS'];
  else env['NODE_OPTIONS'] = given;
}

function installed(): Guard {
  if (state.guard !== null) return state.guard;
  const patches = new Patches();
  const files = new TestFileRegistry<Redirector>(patches);
  // The address is checked again at the first write, because a test may create its client first and then
  // listen at that address in the same tick.
  const unlisted = new UnlistedConnections(patches, (address) =>
    currentRedirector()?.book.own.stateOf(address) === 'open' ? null : refusalOf(address),
  );
  const watch: Guard['watch'] = (socket, address, book) => {
    unlisted.watch(socket, address, book.data.compose);
    const reason = book.restServiceAt(address);
    if (reason !== undefined) refuseRestService(socket, address, reason);
  };
  state.guard = { files, patches, watch };
  patches.apply(() => {
    const redirectorOf = (args: readonly unknown[]): Redirector | undefined => {
      const own = files.ofCaller(args);
      // Jest may run the files in its main process, and the global teardown after them.
      const isOutside = own?.isClosed === true && files.isOutsideOfSandboxes(args);
      return (isOutside ? state.runner : null) ?? own ?? outerRedirector();
    };
    const linkOf: LauncherLinkSource = (redirector, environment) =>
      state.membership?.linkOf(redirector, environment);
    const routed = refuseBypassedConnections(patches, () => redirectorOf([])?.book);
    const remote = new RemoteTcpFaults(patches, () => redirectorOf([])?.member);
    joinRouter({
      isLast: true,
      rulesFor: (args) => redirectorOf(args)?.rules ?? [],
      onRouted: (socket, options) => redirectorOf([options])?.noteRouted(socket, addressInOptions(options)),
      onRealConnection(socket, options, isRouted) {
        routed.add(socket);
        unlisted.forget(socket);
        const redirector = redirectorOf([options]);
        const address = addressInOptions(options);
        if (isRouted) redirector?.noteConnecting(socket);
        else if (redirector?.book.isMeantAsReal(address) === false) watch(socket, address, redirector.book);
      },
      onTlsAround(socket, secure) {
        unlisted.watchInstead(socket, secure);
        remote.onTlsAround(socket, secure);
      },
    });
    const ownBook = (): AddressBook | undefined => (files.latest ?? state.runner)?.book;
    trackListeningServers(patches, ownBook);
    // `run` has its own hooks in Testcontainers.
    if (state.membership === null) trackContainerPorts(patches, ownBook);
    patchGlide(
      patches,
      () => redirectorOf([]),
      refusalOf,
      (expected) => state.membership?.onNativeClient(expected),
      reportRefusal,
    );
    patchChildProcesses(patches, () => redirectorOf([]), linkOf, reportRefusal);
    patchWorkers(patches, () => redirectorOf([]), linkOf);
    patchModuleHooks(patches, () => redirectorOf([]));
  });
  return state.guard;
}
