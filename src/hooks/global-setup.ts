/** The global setup of a test run: starts a deployment of any kind, shares it, and publishes its address. */

import { isDeepStrictEqual } from 'node:util';
import { readEnvVariable } from '../base/environment.js';
import { ADDRESS_VARIABLE, type Deployment, shareCluster } from '../index.js';
import { publishSeedOf } from '../notes/repeat-hint.js';

/** The key of the address in vitest's `provide` and `inject`. */
export const VITEST_PROVIDE_KEY = 'redis-test-cluster';

/** The functions of a global setup. Export them under the names that your runner expects. */
export interface SharedClusterSetup {
  /**
   * Starts and shares the cluster, unless one is shared already. Vitest projects with different options each get their own.
   * It publishes the address in the environment variable REDIS_TEST_CLUSTER_ADDRESS and with vitest's `provide`.
   * @returns the teardown function.
   */
  setup(project?: unknown): Promise<() => Promise<void>>;
  /** Stops the cluster that setup() started. */
  teardown(): Promise<void>;
}

interface VitestProject {
  provide(name: string, value: string): void;
  readonly config?: { env?: Record<string, string | undefined> };
}

/** A deployment that a global setup of this process has started. */
interface Started {
  /**
   * The user's call, such as sharedCluster(), with its arguments. Setups with equal calls share a deployment.
   */
  readonly request: unknown;
  readonly project: VitestProject | undefined;
  readonly address: string;
  stop(): Promise<void>;
}

const started = new Set<Started>();

/**
 * Builds the setup and teardown functions for a shared deployment.
 * @param call the function that the user called.
 * @param args its arguments.
 */
export function globalSetup(
  call: string,
  args: readonly unknown[],
  start: () => Promise<Deployment>,
): SharedClusterSetup {
  const own: Started[] = [];
  const teardown = async (): Promise<void> => {
    for (const one of own.splice(0)) {
      started.delete(one);
      if (process.env[ADDRESS_VARIABLE] === one.address) delete process.env[ADDRESS_VARIABLE];
      await one.stop();
    }
  };
  const setup = async (given?: unknown): Promise<() => Promise<void>> => {
    const project = typeof Object(given).provide === 'function' ? (given as VitestProject) : undefined;
    const request = [call, withoutCallbacks(args)];
    let address = addressToReuse(call, request, project);
    if (address === undefined) {
      const deployment = await start();
      ({ address } = await shareCluster(deployment));
      publishSeedOf(deployment);
      const one = { request, project, address, stop: () => deployment.stop() };
      started.add(one);
      own.push(one);
      if (readEnvVariable(ADDRESS_VARIABLE) === undefined) process.env[ADDRESS_VARIABLE] = address;
    }
    project?.provide(VITEST_PROVIDE_KEY, address);
    // The environment variable has the first vitest project's address, so it is overridden for this project's
    // workers.
    if (project?.config !== undefined && address !== readEnvVariable(ADDRESS_VARIABLE))
      project.config.env = { ...project.config.env, [ADDRESS_VARIABLE]: address };
    return teardown;
  };
  return { setup, teardown };
}

function addressToReuse(
  call: string,
  request: unknown,
  project: VitestProject | undefined,
): string | undefined {
  const address = readEnvVariable(ADDRESS_VARIABLE);
  const first = [...started].find((one) => one.address === address);
  // Nothing is shared yet, or a parent process shares it, as `start --exec` does.
  if (first === undefined) return address;
  const isSame = (one: Started): boolean => isDeepStrictEqual(one.request, request);
  if (isSame(first)) return address;
  if (project !== undefined && first.project !== undefined && first.project !== project)
    return [...started].find(isSame)?.address;
  process.emitWarning(
    `${call}: its options are ignored, because an earlier global setup of this run shares other nodes. Only vitest projects can each have their own. Use one global setup, or start these nodes in the test files.`,
    'RedisTestClusterWarning',
  );
  return address;
}

/**
 * Replaces functions by their source text, for a comparison. Each project evaluates its setup file again, so
 * equal callbacks are different objects.
 */
function withoutCallbacks(value: unknown): unknown {
  if (typeof value === 'function') return String(value);
  if (typeof value !== 'object' || value === null || Object.keys(value).length === 0) return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, withoutCallbacks(item)]));
}
