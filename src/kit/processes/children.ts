/**
 * Passes the redirects on to child processes, which reach the nodes over loopback. A Node.js child gets the guard, and its
 * arguments and variables as they were given. Any other program gets the real addresses in place of those of Redis.
 */

import type { ChildProcess } from 'node:child_process';
import type { Patches } from '../../runtime/patches.js';
import { withRealFiles } from '../../runtime/real-files.js';
import { type Variables, withAddressesReplaced } from '../addresses/environment.js';
import { isFree } from '../addresses/own-servers.js';
import { withUrlsReplaced } from '../addresses/urls.js';
import { warnOnce } from '../guard/warnings.js';
import { withAssignmentsReplaced } from './assignments.js';
import { addCliWrappers, isWrapped, removeCliWrappers } from './cli-wrappers.js';
import { commandOf, nameOfProgram, runsOnlyNode, scriptsOfNodeRun } from './commands.js';
import { optionsInEnvFiles, withOptionsOfEnvFiles } from './env-files.js';
import { INHERITED, type LinkSource, type Parent, replacementOf, ticketOf } from './inheritance.js';
import { hasPermissionModel, PRELOAD, withoutPreload, withPreload } from './preload.js';
import {
  fileThatRemovesGuard,
  missesCliWrapper,
  withGuardInArguments,
  withGuardInScript,
} from './scripts.js';
import { serversStartedBy } from './server-starts.js';

/** What lib/child_process.js makes of the arguments of every function that starts a process, 20 to 26. */
export interface SpawnOptions {
  readonly file: string;
  readonly args: string[];
  readonly envPairs: string[];
  readonly cwd?: string;
}

/** The exit codes with which a shell or Docker says that it could not run the program. */
const NOT_RUN = new Set<number | null>([125, 126, 127]);

export function patchChildren(
  patches: Patches,
  boundaryOf: () => Parent | undefined,
  linkOf: LinkSource,
): void {
  /** @param child null for a synchronous call. */
  const start = (given: unknown, child: ChildProcess | null, spawn: (options: unknown) => boolean): void => {
    const boundary = boundaryOf();
    const options = Object(given) as SpawnOptions;
    if (boundary === undefined || !Array.isArray(options.args) || !Array.isArray(options.envPairs)) {
      spawn(given);
      return;
    }
    const { own } = boundary.book;
    const addresses = withRealFiles(() =>
      serversStartedBy(commandOf(options.file, options.args, options.cwd ?? ''), variablesOf(options)),
    );
    // Already now, so that the server's own environment keeps its address.
    const undos = addresses.map((address) => own.expect(address, 'likely')).reverse();
    const giveBack = (): void => {
      for (const undo of undos) undo?.();
    };
    if (!spawn(withRealFiles(() => guarded(options, boundary, child === null, linkOf)))) giveBack();
    else if (addresses.length > 0) {
      for (const address of addresses) own.opened(address);
      child?.once('exit', (code) => {
        if (NOT_RUN.has(code) && addresses.every(isFree)) giveBack();
      });
    }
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
    const boundary = boundaryOf();
    if (boundary === undefined || typeof file !== 'string' || !Array.isArray(given))
      return real.apply(self, args);
    const envPairs = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    // Nodes that run in this process end with it, as they would wait for a synchronous child.
    const options = withRealFiles(() => guarded({ file, args: given, envPairs }, boundary, true, linkOf));
    return real.call(self, file, options.args, variablesOf(options));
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

export function variablesOf({ envPairs }: SpawnOptions): Variables {
  return Object.fromEntries(envPairs.map((pair) => pair.split(/(?<=.)=(.*)/s, 2)));
}

function guarded(
  options: SpawnOptions,
  boundary: Parent,
  isSynchronous: boolean,
  linkOf: LinkSource,
): SpawnOptions {
  const given = variablesOf(options);
  const command = commandOf(options.file, options.args, options.cwd ?? '');
  const inheritance = boundary.handOver(given, isSynchronous);
  // Under `run`, the child's variables are often a copy of this process's, which have the preload and the wrappers.
  given['NODE_OPTIONS'] = withoutPreload(given['NODE_OPTIONS']);
  if (given['NODE_OPTIONS'] === undefined) delete given['NODE_OPTIONS'];
  removeCliWrappers(given);
  const { NODE_OPTIONS: nodeOptions = optionsInEnvFiles(command) } = given;
  const isRestricted = hasPermissionModel([...options.args, nodeOptions ?? '']);
  const isGuarded = !isRestricted && PRELOAD !== null;
  if (isRestricted)
    warnOnce(
      'A child process runs under the permission model of Node.js, which cannot load the redirects. It gets the addresses of the nodes in its URLs, but a fixed address such as localhost:6379 leads to whatever really listens there.',
    );
  const replace = replacementOf(boundary.book, inheritance);
  const isKept = isGuarded && runsOnlyNode(command, given);
  const link = linkOf(boundary, given);
  const launcher = link && isKept ? { ...link, variables: {} } : link;
  const variables = isKept ? given : { ...withAddressesReplaced(given, replace), ...launcher?.variables };
  const text = JSON.stringify({ ...inheritance, nodeOptions: nodeOptions ?? null, launcher });
  // For redis-cli, a URL that does not follow -u is data.
  const isCli = command.steps.every((words) => isWrapped(String(words[0])) && !/[$`]/.test(words.join()));
  let args = options.args.map((arg, index) => {
    if (isKept || typeof arg !== 'string') return arg;
    if (!isCli || options.args[index - 1] === '-u') return withUrlsReplaced(arg, replace);
    return arg.replace(/-u["']?\s+\S+/g, (flag) => withUrlsReplaced(flag, replace));
  });
  if (!isKept && command.script !== undefined)
    args[command.scriptAt] = withAssignmentsReplaced(
      args[command.scriptAt] as string,
      command.folder,
      given,
      replace,
    );
  // Another program may start Node.js in turn.
  if (isGuarded) {
    const ticket = ticketOf({ ...inheritance, launcher });
    variables[INHERITED] = text;
    variables['NODE_OPTIONS'] = withPreload(ticket, nodeOptions);
    // Under `run`, an addon of a Node.js child may start a shell, as Nx does.
    const needsWrappers = !isKept || (link !== undefined && 'PATH' in variables);
    if (
      needsWrappers &&
      addCliWrappers(variables, options.file) &&
      !isKept &&
      missesCliWrapper(command, options.args, given)
    )
      warnOnce(
        `The child process ${JSON.stringify(nameOfProgram(String(command.steps[0]?.[0])))} calls redis-cli by its full path or with a PATH of its own, or redis-benchmark in that way, so that call is not redirected and reaches whatever really listens at its address. Call it by its name and keep $PATH at the front, or set REDIS_URL in the test's environment and give it -u "$REDIS_URL". Behind sudo or "env -i", use -u.`,
      );
    const { scriptAt } = command;
    if (scriptAt >= 0 && nodeOptions === undefined)
      args[scriptAt] = withOptionsOfEnvFiles(args[scriptAt] as string, command.folder);
    if (scriptAt >= 0) args[scriptAt] = withGuardInScript(args[scriptAt] as string, ticket, text);
    else args = withGuardInArguments(args, ticket, text);
  }
  if (scriptsOfNodeRun(command).some((script) => script.includes('NODE_OPTIONS')))
    warnOnce(
      'A script that "node --run" starts changes NODE_OPTIONS, which removes the redirects from Node.js there. A fixed address such as localhost:6379 then leads to whatever really listens there. Use "npm run", or let the script keep $NODE_OPTIONS.',
    );
  const file = isGuarded && !isKept ? fileThatRemovesGuard(command) : undefined;
  if (file !== undefined)
    warnOnce(
      `A child process reads ${JSON.stringify(file)}, which replaces NODE_OPTIONS and so removes the redirects from Node.js there. A fixed address such as localhost:6379 then leads to whatever really listens there. Let the file keep $NODE_OPTIONS, or load a .env file with node --env-file.`,
    );
  return { ...options, args, envPairs: Object.entries(variables).map(([name, value]) => `${name}=${value}`) };
}
