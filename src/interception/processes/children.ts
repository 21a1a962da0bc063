/**
 * Passes the redirects on to child processes, which reach the nodes over loopback. A Node.js child gets a
 * preload script that redirects its sockets, and keeps its arguments and variables. Any other program gets
 * the nodes' real addresses in place of the Redis addresses.
 */

import type { ChildProcess } from 'node:child_process';
import { errorMonitor } from 'node:events';
import { RedisTestClusterError } from '../../base/error.js';
import { WANTS_REAL_SERVER } from '../../kit/backends/engine-variable.js';
import { type Address, isSameAddress } from '../../kit/routing-rules/hosts.js';
import type { Patches } from '../../runtime/patches.js';
import { withRealFiles } from '../../runtime/real-files.js';
import { warnOnce } from '../../runtime/warn-once.js';
import { withEdits } from '../../shell/edits.js';
import { type Variables, withAddressesReplaced } from '../addresses/environment.js';
import { isAddressFree, releaseHeldPort } from '../addresses/own-servers.js';
import { type AddressMapper, withUrlsReplaced } from '../addresses/urls.js';
import { addressEdits } from './assignments.js';
import { withJobReports } from './background-jobs.js';
import { envFileEdits, nodeOptionsInEnvFiles } from './env-files.js';
import {
  inheritedAddressMapper,
  type LauncherLinkSource,
  preloadPathsOf,
  REDIRECTS_VARIABLE,
  type RedirectParent,
} from './inheritance.js';
import { hasPermissionModel, PRELOAD_PATH, withPreload } from './preload.js';
import {
  bypassesCliWrapper,
  dropsWrapperPath,
  preloadEdits,
  stepThatDropsPreload,
} from './preload-in-scripts.js';
import { refusalOfSpawn } from './refused-programs.js';
import {
  isSpawnOptions,
  type SpawnOptions,
  type SpawnPlan,
  spawnEnvironmentOf,
  spawnPlanOf,
  userEnvironmentOf,
} from './spawn-plan.js';
import {
  addClientWrappers,
  addNodeWrapper,
  addServerWrappers,
  isWrappedClient,
  isWrappedServer,
} from './wrappers.js';

/** The exit codes with which a shell or Docker says that it could not run the program. */
const NOT_RUN = new Set<number | null>([125, 126, 127]);

/** The name of a program that no system has. */
const ABSENT_PROGRAM = 'a program that redis-test-cluster has refused';

/** @param report gets the message of each refusal too, because applications often swallow the error. */
export function patchChildProcesses(
  patches: Patches,
  redirectorOf: () => RedirectParent | undefined,
  linkOf: LauncherLinkSource,
  report: (text: string) => void,
): void {
  const refusalOf = (options: SpawnOptions, redirector: RedirectParent): RedisTestClusterError | null => {
    redirector.catchUp();
    const isUnderRun = linkOf(redirector, {}) !== undefined;
    const text = withRealFiles(() => refusalOfSpawn(options, redirector.book, isUnderRun));
    if (text === undefined) return null;
    report(text);
    return new RedisTestClusterError('NOT_ALLOWED', text);
  };

  /**
   * Spawns a child with the redirects, and records the servers that it starts. `child` is null for
   * spawnSync().
   */
  const start = (given: unknown, child: ChildProcess | null, spawn: (options: unknown) => boolean): void => {
    const redirector = redirectorOf();
    if (redirector === undefined || !isSpawnOptions(given)) {
      spawn(given);
      return;
    }
    const refusal = refusalOf(given, redirector);
    if (refusal !== null) {
      if (child === null) throw refusal;
      // The child fails like one whose program is missing, with an 'error' event that callers are prepared for.
      const { name, code, message, stack } = refusal;
      child.once(errorMonitor as never, (error: Error) =>
        Object.assign(error, { name, code, message, stack }),
      );
      spawn({ ...given, file: ABSENT_PROGRAM, args: [ABSENT_PROGRAM] });
      return;
    }
    const { own } = redirector.book;
    const { servers, runsOnlyNode } = spawnPlanOf(given);
    // Servers are recorded before the spawn, so that their addresses are not rewritten in their own
    // environment.
    const expected = servers.flatMap(({ addresses, how, step }) =>
      addresses.flatMap((address) => {
        // If this package listens at the server's port, release the port now. The exception is a server that
        // a script may not start, as inside an `if`. Our redis-server wrapper on the PATH then releases the
        // port, provided that the command goes through that wrapper.
        if (
          how === 'likely' ||
          !isWrappedServer(step.words[0]) ||
          dropsWrapperPath(step, userEnvironmentOf(given)['PATH'])
        )
          withRealFiles(() => releaseHeldPort(address.port));
        const undo = withRealFiles(() => own.expect(address, how));
        return undo !== null && how === 'likely' ? { address, undo } : [];
      }),
    );
    const giveBack = (): void => {
      for (const { address, undo } of [...expected].reverse()) if (isAddressFree(address)) undo();
    };
    if (!spawn(withRealFiles(() => guarded(given, redirector, child === null, linkOf)))) giveBack();
    else for (const { address } of expected) own.opened(address);
    if (runsOnlyNode && servers.length === 0) return;
    // Read the updates from child processes, in which our redis-server wrapper may have reported a new
    // server. This closes the connections that were redirected from that server's address to the nodes.
    redirector.catchUp();
    child?.once('exit', (code) => {
      redirector.catchUp();
      if (NOT_RUN.has(code)) giveBack();
    });
  };

  // spawn(), exec(), execFile(), fork() and cluster.fork() all end here.
  patches.intercept('child_process.ChildProcess.prototype.spawn', (real, self, [given]) => {
    let result: unknown;
    start(given, self as ChildProcess, (options) => {
      result = real.call(self, options);
      return (self as ChildProcess).pid !== undefined;
    });
    return result;
  });

  patches.intercept('process.execve', (real, self, args) => {
    const [file, given = [], env = process.env] = args as [string, string[]?, Variables?];
    const redirector = redirectorOf();
    if (redirector === undefined || typeof file !== 'string' || !Array.isArray(given))
      return real.apply(self, args);
    const envPairs = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    const original = { file, args: [...given], envPairs };
    const refusal = refusalOf(original, redirector);
    if (refusal !== null) throw refusal;
    // Treat execve() like spawnSync(), whose child cannot use the nodes of this process either. The new
    // program replaces this process, so those nodes can no longer answer.
    const options = withRealFiles(() => guarded(original, redirector, true, linkOf));
    return real.call(self, file, options.args, spawnEnvironmentOf(options));
  });

  patches.intercept('spawn_sync.spawn', (real, self, [given]) => {
    let result: unknown;
    start(given, null, (options) => {
      result = real.call(self, options);
      return Object(result).status === 0;
    });
    return result;
  });
}

function guarded(
  options: SpawnOptions,
  redirector: RedirectParent,
  isSynchronous: boolean,
  linkOf: LauncherLinkSource,
): SpawnOptions {
  const plan = spawnPlanOf(options);
  const given = userEnvironmentOf(options);
  const inheritance = redirector.handOver(given, isSynchronous);
  const { NODE_OPTIONS: nodeOptions = nodeOptionsInEnvFiles(plan.programs) } = given;
  const isRestricted = !plan.keepsPreload || hasPermissionModel([nodeOptions ?? '']);
  const isGuarded = !isRestricted && PRELOAD_PATH !== null;
  if (isRestricted)
    warnOnce(
      'A child process runs under the permission model of Node.js, which cannot load the redirects. It gets the addresses of the nodes in its URLs, but a fixed address such as localhost:6379 leads to whatever really listens there.',
    );
  const toNodes = inheritedAddressMapper(redirector.book, inheritance);
  const replace: AddressMapper = (address) => (mayBind(plan, address) ? undefined : toNodes(address));
  const isKept = isGuarded && plan.runsOnlyNode;
  const link = linkOf(redirector, given);
  const launcher = link && isKept ? { ...link, variables: {} } : link;
  const variables = isKept ? given : { ...withAddressesReplaced(given, replace), ...launcher?.variables };
  const args = isKept ? options.args : withRealUrls(options.args, plan, replace);
  // The command is parsed again if a URL was replaced, because that shifts the offsets for later edits.
  const { steps } = args.every((arg, index) => arg === options.args[index])
    ? plan
    : spawnPlanOf({ ...options, args });
  const edits = isKept ? [] : addressEdits(steps, given, replace);
  // Programs other than Node.js get the preload too, because they may start Node.js in turn.
  if (isGuarded) {
    const preloadPaths = preloadPathsOf({ ...inheritance, launcher });
    variables[REDIRECTS_VARIABLE] = JSON.stringify({
      ...inheritance,
      nodeOptions: nodeOptions ?? null,
      launcher,
    });
    variables['NODE_OPTIONS'] = withPreload(preloadPaths, nodeOptions);
    edits.push(...preloadEdits(steps, withPreload(preloadPaths), variables[REDIRECTS_VARIABLE]));
    if (nodeOptions === undefined) edits.push(...envFileEdits(steps, preloadPaths));
    // Under `run`, a Node.js child gets the PATH wrappers too, because its addon may start a shell, as Nx
    // does.
    if (!isKept || (link !== undefined && 'PATH' in variables))
      addWrappers(variables, options.file, plan, link?.folder);
  }
  const edited = withEdits(args, edits);
  return {
    ...options,
    args: edited,
    ...(link?.jobJournal !== undefined && withJobReports({ ...options, args: edited }, link.jobJournal)),
    envPairs: Object.entries(variables).map(([name, value]) => `${name}=${value}`),
  };
}

/**
 * Whether the command may start a server at this address and take the port from a variable, as in
 * `redis-server --port $REDIS_PORT`. Such a variable must not be rewritten to a node's port.
 */
function mayBind({ servers }: SpawnPlan, address: Address): boolean {
  const computed = servers.filter(({ step }) => step.fields.some(({ isLiteral }) => !isLiteral));
  return (
    computed.some(({ addresses }) => addresses.some((one) => isSameAddress(one, address))) &&
    isAddressFree(address)
  );
}

function withRealUrls(args: readonly string[], { programs }: SpawnPlan, replace: AddressMapper): string[] {
  // For redis-cli, only the URL after -u is an address. Any other URL is an argument of the Redis command.
  const isCli = programs.every(
    ({ words, fields }) => isWrappedClient(words[0] ?? '') && fields.every(({ isLiteral }) => isLiteral),
  );
  return args.map((arg, index) => {
    if (typeof arg !== 'string') return arg;
    if (!isCli || args[index - 1] === '-u') return withUrlsReplaced(arg, replace);
    return arg.replace(/-u\W?\s+\S+/g, (flag) => withUrlsReplaced(flag, replace));
  });
}

/**
 * Puts the wrapper scripts on the child's PATH, and warns of commands that bypass them.
 * @param run the launcher's temporary folder.
 */
function addWrappers(variables: Variables, program: string, plan: SpawnPlan, run: string | undefined): void {
  const { steps, programs } = plan;
  const path = variables['PATH'];
  const hasClients = addClientWrappers(variables, program);
  if (!showsItsServers(plan)) addServerWrappers(variables, program, run);
  if (plan.runsOnlyNode) return;
  if (hasClients && !(WANTS_REAL_SERVER in variables) && bypassesCliWrapper(steps, path))
    warnOnce(
      `The child process ${JSON.stringify(programs[0]?.name)} calls redis-cli by its full path or with a PATH of its own, or redis-benchmark in that way, so that call is not redirected and reaches whatever really listens at its address. Call it by its name and keep $PATH at the front, or set REDIS_URL in the test's environment and give it -u "$REDIS_URL". Behind sudo or "env -i", use -u.`,
    );
  const dropping = stepThatDropsPreload(
    steps,
    run !== undefined && addNodeWrapper(variables, run) ? path : undefined,
  );
  if (dropping === undefined) return;
  const { file } = dropping;
  warnOnce(
    file === undefined
      ? 'A script that "node --run" starts changes NODE_OPTIONS, which removes the redirects from Node.js there. A fixed address such as localhost:6379 then leads to whatever really listens there. Use "npm run", or let the script keep $NODE_OPTIONS.'
      : `A child process reads ${JSON.stringify(file)}, which replaces NODE_OPTIONS and so removes the redirects from Node.js there. A fixed address such as localhost:6379 then leads to whatever really listens there. Let the file keep $NODE_OPTIONS, or load a .env file with node --env-file.`,
  );
}

/**
 * Whether the addresses of all servers that a command starts can be read from its text. If so, our
 * redis-server wrapper need not report them and is left out. The wrapper starts Node.js, which delays the
 * server, and suites wait only briefly for their servers.
 */
function showsItsServers({ servers, steps }: SpawnPlan): boolean {
  if (servers.length === 0) return false;
  // A server that starts only conditionally needs our redis-server wrapper if its port is in use.
  // `redis-test-cluster run` may hold that port, and the wrapper asks it to release the port.
  if (servers.some(({ how, addresses }) => how === 'possible' && !addresses.every(isAddressFree)))
    return false;
  // A configuration file is trusted only if the script has no other command that could write it.
  const isAlone = steps.every(({ name }) => /^(cd|sleep)$|-(server|sentinel)/.test(name));
  return servers.every(({ step, addresses }) =>
    addresses.length === 0
      ? steps.length === 1
      : isAlone || step.words.includes('--port') || (step.words[1] ?? '-').startsWith('-'),
  );
}
