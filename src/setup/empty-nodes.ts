/**
 * The nodes of a runner's code outside of test files, such as a global setup. They stay empty, like those that each
 * test file begins with. So a check or a cleanup works, and data that the tests would miss gets an error.
 */
import type { Redirector, RunnerNodesSource } from '../interception/guard/redirector.js';
import { Deployments } from '../project/deployments.js';
import { readOptions, type SetupOptions, standaloneServersOf } from '../project/options.js';
import { warnOnce } from '../runtime/warn-once.js';
import type { KnownCommand } from '../server/commands/known-command.js';

const REASON =
  'was refused outside of a test file, as in a global setup: the tests would not see its data, because each file gets empty nodes. Move it to a hook or a setup file, or use "npx redis-test-cluster run -- npm test" in place of the plugin or wrapper, to share one server.';

/** These would take a port or a file from the tests' nodes, or start a real server. */
const LEFT_OUT = new Set(['port', 'sentinelPort', 'engine', 'files', 'report', 'clock']);

/**
 * Matches the command and key with which BullMQ and Bull keep their own state, also when they only open or empty a
 * queue. The queues of each test file write it again.
 */
const QUEUE_STATE = /^(hm?set .+:meta|xadd .+:events|set .+:meta-paused)$/;

export function createEmptyNodes(redirector: Redirector): ReturnType<RunnerNodesSource> {
  const { book } = redirector;
  const deployments = new Deployments(
    redirector,
    builtIn(readOptions(undefined, book.data.runnerFolders ?? [])),
  );
  deployments.onAdded = ({ kit }) => {
    for (const { node } of kit.builtIn) node.refusalOf = refusalOf;
  };
  let state: 'starting' | 'running' | 'failed' = 'starting';
  const started = deployments.start().then(
    () => {
      state = 'running';
    },
    (error: Error) => {
      state = 'failed';
      warnOnce(`The nodes outside of test files did not start. ${error.message}`);
    },
  );
  return {
    routeOf(address) {
      if (state === 'running') return deployments.routeOf(address);
      const target = book.placeOf(address);
      if (target === undefined) return undefined;
      return state === 'failed'
        ? { route: 'refused', why: 'the nodes did not start' }
        : { wait: () => started, isSecure: redirector.expectsTls(target[0]) };
    },
    announces: (name) => deployments.announces(name),
    tlsAt: (host, port) => deployments.tlsAt(host, port),
  };
}

/** Redis flags the commands that store data, to refuse them when it is out of memory. */
function refusalOf({ flags, fullName }: KnownCommand, [, key]: readonly string[]): string | null {
  if (!flags.has('denyoom') || QUEUE_STATE.test(`${fullName} ${key}`)) return null;
  const text = `${fullName.replace('|', ' ').toUpperCase()} ${REASON}`;
  // Applications often swallow the error.
  warnOnce(text, REASON);
  return text;
}

function builtIn(given: SetupOptions): SetupOptions {
  const { cluster, sentinel } = given;
  const { server, servers } = standaloneServersOf(given);
  const adapt = (options: object): object => ({
    ...Object.fromEntries(Object.entries(options).filter(([name]) => !LEFT_OUT.has(name))),
    engine: 'built-in',
  });
  return {
    ...given,
    servers: servers.map(adapt),
    ...(server && { server: adapt(server) }),
    ...(cluster && { cluster: adapt(cluster) }),
    ...(sentinel && { sentinel: adapt(sentinel) }),
  };
}
