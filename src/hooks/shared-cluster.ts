/** One cluster for all test files, workers and processes of a run: started in the global setup, used by a file at a time. */

import * as v from 'valibot';
import { checkFields } from '../api/check-value.js';
import { oneOf, optional, type Schema, text } from '../api/schema.js';
import type { OptionsInput } from '../api/types/options-input.js';
import {
  type ClusterOptions,
  connectCluster,
  connectSentinel,
  connectServer,
  RemoteCluster,
  type RemoteSentinelGroup,
  RemoteServer,
  type SentinelOptions,
  type ServerOptions,
  startCluster,
  startSentinel,
  startServer,
} from '../index.js';
import {
  areHooks,
  type BetweenTests,
  optionsBesideHooks,
  type TestHooks,
} from '../test-lifecycle/test-hooks.js';
import { globalSetup, type SharedClusterSetup } from './global-setup.js';
import { type Connect, type SharedDeployment, takeLease } from './shared-lease.js';
import { type PassThroughOption, resetsBetweenTests, useDeployment } from './use-deployment.js';

/** Real time for which a file waits for its lease. */
const LEASE_TIMEOUT_MS = 600_000;

const sharedOptions = (): Record<keyof UseSharedClusterOptions, Schema> => ({
  // useDeployment() validates these two options.
  betweenTests: optional(v.unknown()),
  passThrough: optional(v.unknown()),
  turn: optional(oneOf('exclusive', 'shared')),
  address: optional(text()),
  // The runner gets this option as the timeout of a hook, so it is not validated here.
  timeout: optional(v.unknown()),
  timeoutMs: optional(v.unknown()),
});

/**
 * The global setup of a test run.
 *
 * In vitest, projects that pass the same arguments share one cluster. Other runners have one for the whole run. If
 * REDIS_TEST_CLUSTER_ADDRESS is already set, the cluster there is used.
 *
 * @param masters number of masters, default 3; or one object with all options of startCluster.
 * @example
 * export const { setup, teardown } = sharedCluster(3, 1); // vitest: globalSetup
 * export const { setup: mochaGlobalSetup, teardown: mochaGlobalTeardown } = sharedCluster(3, 1); // mocha: --require
 * module.exports = sharedCluster(3, 1).setup; // Jest: globalSetup
 * export const { setup: globalSetup, teardown: globalTeardown } = sharedCluster(3, 1); // node --test-global-setup
 * await sharedCluster(3, 1).setup(); // in a script that starts the tests: run() of node:test, or any other process
 */
export function sharedCluster(
  masters?: number,
  replicasPerMaster?: number,
  options?: OptionsInput<ClusterOptions>,
): SharedClusterSetup;
export function sharedCluster(options: OptionsInput<ClusterOptions>): SharedClusterSetup;
export function sharedCluster(...args: readonly unknown[]): SharedClusterSetup {
  return globalSetup('sharedCluster()', args, () =>
    startCluster(...(args as [number, number, ClusterOptions])),
  );
}

/**
 * Like sharedCluster(), for a standalone server. Test files reach it with useSharedServer().
 * @example
 * export const { setup, teardown } = sharedServer({ replicas: 1 });
 */
export function sharedServer(options?: OptionsInput<ServerOptions>): SharedClusterSetup {
  return globalSetup('sharedServer()', [options ?? {}], () => startServer(options));
}

/**
 * Like sharedCluster(), for a Sentinel group. Test files reach it with useSharedSentinel().
 * @example
 * export const { setup, teardown } = sharedSentinel({ downAfter: '5s' });
 */
export function sharedSentinel(options?: OptionsInput<SentinelOptions>): SharedClusterSetup {
  return globalSetup('sharedSentinel()', [options ?? {}], () => startSentinel(options));
}

export interface UseSharedClusterOptions extends PassThroughOption {
  /**
   * What to do before each test, as in useCluster(). Default: `'reset'`, or `'nothing'` with
   * `turn: 'shared'`.
   */
  readonly betweenTests?: BetweenTests;
  /**
   * `'exclusive'` (default): the file waits for an exclusive lease on the cluster and holds it until its last test
   * ends.
   * `'shared'`: it runs alongside other such files, and must not change the time, the nodes or their keys.
   *
   * A file that does not reset between tests finds the previous file's data, unless that file did reset or left the cluster
   * unhealthy.
   */
  readonly turn?: 'exclusive' | 'shared';
  /**
   * How long to wait for the lease, in real milliseconds. Default: ten minutes.
   * @example
   * const shared = useSharedCluster({ timeout: 60_000 });
   */
  readonly timeout?: number;
  /** Another name for `timeout`. */
  readonly timeoutMs?: number;
  /** The address of the shared cluster. Default: the environment variable REDIS_TEST_CLUSTER_ADDRESS. */
  readonly address?: string;
}

/**
 * Connects a test file to the cluster that sharedCluster() started. It takes a lease on a healthy cluster before the
 * first test, resets the cluster before each, and releases the lease and ends its faults after the last.
 * @param hooks default: the global hooks (Jest, Mocha, vitest with `globals`) or Bun's.
 * @param options may come before or after the hooks.
 * @returns a proxy for the cluster. Use it only inside tests and hooks.
 * @throws RedisTestClusterError INVALID_ARGUMENT without hooks; NOT_STARTED or CONNECTION_LOST from the hook.
 * @example
 * const shared = useSharedCluster();
 * test('...', async () => {
 *   await shared.nodeForSlot(42).kill();
 *   await shared.waitFor('ok');
 * });
 */
export function useSharedCluster(
  hooks?: TestHooks,
  options?: OptionsInput<UseSharedClusterOptions>,
): RemoteCluster;
export function useSharedCluster(
  options: OptionsInput<UseSharedClusterOptions>,
  hooks?: TestHooks,
): RemoteCluster;
export function useSharedCluster(...given: HooksAndOptions): RemoteCluster {
  return useShared('useSharedCluster()', RemoteCluster.prototype, connectCluster, given);
}

/** Like useSharedCluster(), for the server that sharedServer() started. */
export function useSharedServer(
  hooks?: TestHooks,
  options?: OptionsInput<UseSharedClusterOptions>,
): RemoteServer;
export function useSharedServer(
  options: OptionsInput<UseSharedClusterOptions>,
  hooks?: TestHooks,
): RemoteServer;
export function useSharedServer(...given: HooksAndOptions): RemoteServer {
  return useShared('useSharedServer()', RemoteServer.prototype, connectServer, given);
}

/** Like useSharedCluster(), for the Sentinel group that sharedSentinel() started. */
export function useSharedSentinel(
  hooks?: TestHooks,
  options?: OptionsInput<UseSharedClusterOptions>,
): RemoteSentinelGroup;
export function useSharedSentinel(
  options: OptionsInput<UseSharedClusterOptions>,
  hooks?: TestHooks,
): RemoteSentinelGroup;
export function useSharedSentinel(...given: HooksAndOptions): RemoteSentinelGroup {
  // The class of the handle is loaded only by the connection, so the proxy gets the prototype of its base class.
  const prototype = Object.getPrototypeOf(RemoteServer.prototype) as RemoteSentinelGroup;
  return useShared('useSharedSentinel()', prototype, connectSentinel, given);
}

type HooksAndOptions = readonly (object | undefined)[];

function useShared<Handle extends SharedDeployment>(
  call: string,
  prototype: Handle,
  connect: Connect<Handle>,
  given: HooksAndOptions,
): Handle {
  const hooks = given.find(areHooks);
  const own: object = given.find((one) => one !== undefined && one !== hooks) ?? {};
  const beside = optionsBesideHooks(hooks, Object.keys(sharedOptions()));
  for (const part of [own, beside]) checkFields(call, sharedOptions(), part);
  const options: UseSharedClusterOptions = { ...beside, ...own };
  const { turn = 'exclusive', address } = options;
  const { betweenTests = turn === 'exclusive' ? 'reset' : 'nothing' } = options;
  let release: (() => Promise<void>) | undefined;
  return useDeployment(call, prototype, {
    hooks,
    betweenTests,
    passThrough: options.passThrough,
    address,
    timeoutMs: options.timeout ?? options.timeoutMs ?? LEASE_TIMEOUT_MS,
    begin: async () => {
      const lease = await takeLease(
        connect,
        address,
        turn,
        resetsBetweenTests(betweenTests) ? 'reset' : 'keep',
      );
      release = lease.end;
      return lease.cluster;
    },
    end: () => release?.(),
  });
}
