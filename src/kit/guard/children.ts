/**
 * Passes the redirects on to child processes, which reach the nodes over loopback. A Node.js child gets the guard, and its
 * arguments and variables as they were given. Any other program gets the real addresses in place of those of Redis.
 */
import type { ChildProcess } from 'node:child_process';
import type { Patches } from '../../runtime/patches.js';
import { keyOf } from './address-book.js';
import type { Boundary } from './boundary.js';
import { commandOf, runsOnlyNode } from './commands.js';
import { type Variables, withAddressesReplaced } from './environment.js';
import { INHERITED, type LinkSource, replacementOf } from './inheritance.js';
import { serversStartedBy } from './own-servers.js';
import { hasPermissionModel, PRELOAD, withPreload, withPreloadInScript } from './preload.js';
import { withUrlsReplaced } from './urls.js';
import { warnOnce } from './warnings.js';

/** What lib/child_process.js makes of the arguments of every function that starts a process, 20 to 26. */
export interface SpawnOptions {
  readonly file: string;
  readonly args: string[];
  readonly envPairs: string[];
  readonly cwd?: string;
}

export function patchChildren(
  patches: Patches,
  boundaryOf: () => Boundary | undefined,
  linkOf: LinkSource,
): void {
  const start = (given: unknown, isSynchronous: boolean, spawn: (options: unknown) => boolean): void => {
    const boundary = boundaryOf();
    const options = Object(given) as SpawnOptions;
    if (boundary === undefined || !Array.isArray(options.args) || !Array.isArray(options.envPairs)) {
      spawn(given);
      return;
    }
    const { own } = boundary.book.data;
    const servers = serversStartedBy(commandOf(options.file, options.args, options.cwd ?? '')).map(keyOf);
    const before = servers.map((key) => own[key]);
    // Already now, so that the server's own environment keeps its address.
    for (const key of servers) own[key] = 'server';
    if (spawn(guarded(options, boundary, isSynchronous, linkOf))) return;
    for (const [index, key] of servers.entries())
      if (before[index] === undefined) delete own[key];
      else own[key] = before[index];
  };

  // spawn(), exec(), execFile(), fork() and cluster.fork() all end here.
  patches.intercept('child_process.ChildProcess.prototype.spawn', (real, self, [given]) => {
    let result: unknown;
    start(given, false, (options) => {
      result = real.call(self, options);
      return (self as ChildProcess).pid !== undefined;
    });
    return result;
  });

  patches.intercept('spawn_sync.spawn', (real, self, [given]) => {
    let result: unknown;
    start(given, true, (options) => {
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
  boundary: Boundary,
  isSynchronous: boolean,
  linkOf: LinkSource,
): SpawnOptions {
  const given = variablesOf(options);
  const command = commandOf(options.file, options.args, options.cwd ?? '');
  const inheritance = boundary.handOver(given, isSynchronous);
  const { NODE_OPTIONS: nodeOptions } = given;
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
  const args = options.args.map((arg, index) => {
    const text = isKept || typeof arg !== 'string' ? arg : withUrlsReplaced(arg, replace);
    return isGuarded && index === command.scriptAt ? withPreloadInScript(text) : text;
  });
  // Another program may start Node.js in turn.
  if (isGuarded) {
    variables[INHERITED] = JSON.stringify({ ...inheritance, nodeOptions: nodeOptions ?? null, launcher });
    variables['NODE_OPTIONS'] = withPreload(nodeOptions);
  }
  return { ...options, args, envPairs: Object.entries(variables).map(([name, value]) => `${name}=${value}`) };
}
