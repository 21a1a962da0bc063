/**
 * Implements currentDeployment(), which returns the cluster, server or Sentinel group that
 * `redis-test-cluster/setup` has started for the test file.
 */
import type { TopologyKind } from '../../api/capabilities.js';
import { describeValue, throwInvalidArgument } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import { perRealm } from '../../runtime/realm-state.js';
import type { Cluster } from '../topologies/cluster/cluster.js';
import type { Deployment } from '../topologies/deployment.js';
import type { SentinelGroup } from '../topologies/sentinel/sentinel-group.js';
import type { Server } from '../topologies/standalone/server.js';

const CALL = 'currentDeployment()';
const KINDS = new Map<unknown, TopologyKind>([
  ['server', 'standalone'],
  ['cluster', 'cluster'],
  ['sentinel', 'sentinel'],
]);

/** The deployments that the setup entry has started for this file, in the order of their start. */
export const setupEntryDeployments: Deployment[] = [];

/**
 * The callbacks that `redis-test-cluster/setup` registers for the current test file. If the start of a server
 * was put off until its first use, `startNodes()` starts it and adds it to `setupEntryDeployments`.
 * @internal
 */
export const setupEntryHooks: {
  startNodes: (() => void) | null;
  /** Called for each start of built-in nodes. */
  onStarted: ((handle: Deployment, isFlowing: boolean) => void) | null;
} = {
  onStarted: null,
  startNodes: null,
};

/**
 * Returns the `setupEntryHooks` objects of all running `redis-test-cluster/setup` modules. There can be several if
 * the package is installed more than once.
 * @internal
 */
export function runningSetupEntries(): Set<object> {
  return perRealm(globalThis, 'running entries', () => new Set());
}

/**
 * The handle of what `redis-test-cluster/setup` has started for this file.
 * @param kind which kind, and so which type. Default: the first deployment of any kind.
 * @param index among the servers of the option `servers`. Default 0.
 * @throws RedisTestClusterError NOT_STARTED without the plugin, the wrapper or the setup entry; INVALID_ARGUMENT if there is no such deployment.
 * @example
 * currentDeployment().inject({ error: 'LOADING' }, { times: 2 });
 * await currentDeployment('server', 2).primary.kill();
 */
export function currentDeployment(): Deployment;
export function currentDeployment(kind: 'server', index?: number): Server;
export function currentDeployment(kind: 'cluster'): Cluster;
export function currentDeployment(kind: 'sentinel'): SentinelGroup;
export function currentDeployment(kind?: string, index = 0): Deployment {
  if (kind !== undefined && !KINDS.has(kind))
    throwInvalidArgument(CALL, `kind must be 'server', 'cluster' or 'sentinel', got ${describeValue(kind)}`);
  setupEntryHooks.startNodes?.();
  if (
    setupEntryDeployments.length === 0 &&
    [...runningSetupEntries()].some((file) => file !== setupEntryHooks)
  )
    throw new RedisTestClusterError(
      'NOT_STARTED',
      `${CALL}: the setup entry is not running in this copy of the package, but in another. Remove one of the installed copies, or call setUpTests() in a setup file beside the tests.`,
    );
  if (setupEntryDeployments.length === 0)
    throw new RedisTestClusterError(
      'NOT_STARTED',
      `${CALL}: the setup entry is not running. Add 'redis-test-cluster/setup' to setupFiles (vitest), --require (Mocha) or --import (node:test), or 'redis-test-cluster/setup/jest' to setupFilesAfterEnv (Jest 30) or setupFiles (Jest 29). Under "redis-test-cluster run", call connectServer(), connectCluster() or connectSentinel() instead.`,
    );
  const found = setupEntryDeployments.filter(
    ({ kit }) => kind === undefined || kit.topology.kind === KINDS.get(kind),
  );
  const handle = Number.isInteger(index) ? found[index] : undefined;
  if (handle !== undefined) return handle;
  return throwInvalidArgument(
    CALL,
    found.length === 0
      ? `the setup entry has started no ${kind}. Give it the option ${kind}: {}`
      : `index must be an integer from 0 to ${found.length - 1}, got ${describeValue(index)}`,
  );
}
