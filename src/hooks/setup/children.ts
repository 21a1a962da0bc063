/** Passes the redirects on to child processes and worker threads, which reach the nodes over loopback. */
import { syncBuiltinESMExports } from 'node:module';
import type { WorkerOptions } from 'node:worker_threads';
import type { TestNode } from '../../kit/testkit/nodes/test-node.js';
import type { Patches } from '../../kit/virtual-time/patches.js';
import { INHERITED, type Inheritance, UNREACHABLE_HOST } from './child.js';
import type { Deployments } from './deployments.js';
import {
  type Address,
  type Replacement,
  type Variables,
  withAddressesReplaced,
  withUrlsReplaced,
} from './environment.js';

interface SpawnOptions {
  readonly args?: string[];
  readonly envPairs?: string[];
}

/** @param preload the file that applies the redirects in a Node.js child; null if it cannot be found, as in a bundle. */
export function patchChildren(patches: Patches, deployments: Deployments, preload: string | null): void {
  const processes = process.getBuiltinModule('node:child_process');
  const threads = process.getBuiltinModule('node:worker_threads');
  const live: Replacement = ({ host, port }) => {
    const node = deployments.routeOf(host, port);
    if (node === 'refused') return { host: '127.0.0.1', port: 1, isSecure: false };
    return node && { ...addressOf(deployments, node), isSecure: node.ports.isSecure };
  };
  // The nodes cannot answer while this thread waits, so a client would hang for good.
  const blocked: Replacement = (address) =>
    live(address) && { ...address, host: UNREACHABLE_HOST, isSecure: false };

  const environment = (given: Variables, replace: Replacement): Variables => {
    const variables = withAddressesReplaced(given, replace);
    variables[INHERITED] = JSON.stringify(inheritanceOf(deployments, replace === blocked));
    const flag = `--require ${JSON.stringify(preload)}`;
    const { NODE_OPTIONS: options = '' } = variables;
    if (preload !== null && !options.includes(flag)) variables['NODE_OPTIONS'] = `${flag} ${options}`.trim();
    return variables;
  };

  patches.onUndo(syncBuiltinESMExports);
  // spawn(), exec(), execFile(), fork() and cluster.fork() all end here.
  patches.wrap(processes.ChildProcess.prototype, 'spawn', (real, self, [given]) => {
    const { args, envPairs } = Object(given) as SpawnOptions;
    if (!Array.isArray(args) || !Array.isArray(envPairs)) return real.call(self, given);
    const variables = Object.fromEntries(envPairs.map((pair) => pair.split(/(?<=.)=(.*)/s, 2)));
    return real.call(self, {
      ...(given as object),
      args: args.map((arg) => (typeof arg === 'string' ? withUrlsReplaced(arg, live) : arg)),
      envPairs: Object.entries(environment(variables, live)).map(([name, value]) => `${name}=${value}`),
    });
  });

  for (const name of ['spawnSync', 'execSync', 'execFileSync'])
    patches.wrap(processes, name, (real, self, [command, ...rest]) => {
      const replaced = (word: unknown): unknown =>
        typeof word === 'string' ? withUrlsReplaced(word, blocked) : word;
      const words = rest.find(Array.isArray) as unknown[] | undefined;
      const options = rest.find((one) => one != null && !Array.isArray(one)) ?? {};
      if (typeof options !== 'object') return real.call(self, command, ...rest);
      const env = environment((options as { env?: Variables }).env ?? process.env, blocked);
      return real.call(self, replaced(command), ...(words ? [words.map(replaced)] : []), { ...options, env });
    });

  const construct = (target: typeof threads.Worker, [file, given]: unknown[], newTarget: object): object => {
    const options: WorkerOptions = Object(given);
    const start = (env: WorkerOptions['env']): object =>
      Reflect.construct(target, [file, { ...options, env }], newTarget as typeof target);
    // A shared environment cannot have variables of its own.
    if (typeof options.env === 'symbol') return start(options.env);
    const env = environment(options.env ?? process.env, live);
    try {
      return start(env);
    } catch (error) {
      // Only in an explicit environment, Node.js refuses flags that apply to the whole process.
      const refused = options.env
        ? null
        : String(error).match(/--[\w-]+(?=\S* is not allowed in NODE_OPTIONS)/g);
      if (refused === null) throw error;
      const flags = new RegExp(`(^| )(${refused.join('|')})(=\\S*)?(?= |$)`, 'g');
      return start({ ...env, NODE_OPTIONS: env['NODE_OPTIONS']?.replace(flags, '') });
    }
  };
  patches.set(threads, 'Worker', new Proxy(threads.Worker, { construct }));
  syncBuiltinESMExports();
}

/** A primary is reached through its server's endpoint, which follows a failover. */
function addressOf(deployments: Deployments, node: TestNode): Address {
  const { endpoint } = deployments.handleOf(node).parts.topology;
  return { host: node.host, port: endpoint?.primary === node ? endpoint.port : node.port };
}

function inheritanceOf(deployments: Deployments, isBlocked: boolean): Inheritance {
  const { places, ownPorts } = deployments.book.data;
  const announced = deployments.announced();
  const lists = [...deployments.lists, ['announced', () => announced.map(([, node]) => node)] as const];
  return {
    places: {
      ...places,
      ...Object.fromEntries(
        announced.map(([{ host, port }], index) => [`${host}:${port}`, ['announced', index]]),
      ),
    },
    ownPorts,
    lists: Object.fromEntries(
      lists.map(([name, nodes]) => [name, nodes().map((node) => addressOf(deployments, node))]),
    ),
    deployments: deployments.handles.map(({ tls, parts: { members, topology } }) => ({
      ca: tls?.ca ?? null,
      ports: [...members, ...(topology.endpoint === null ? [] : [topology.endpoint])].map(({ port }) => port),
    })),
    isBlocked,
  };
}
