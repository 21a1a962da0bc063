/** `redis-test-cluster/hooks`: clusters for any test runner with before and after hooks, and matchers for Jest and vitest. */

import { MissedClients } from '../test-lifecycle/missed-clients.js';

export {
  type DrillName,
  drills,
  hashTagForSlot,
  type KeyOptions,
  keyForNode,
  keyForSlot,
  keysForNode,
  keysForSlot,
  keysOnDistinctNodes,
  keysOnSameNode,
  slotForKey,
} from '../index.js';
export type { SetupAddresses, SetupOptions } from '../project/options.js';
export { setUpTests } from '../setup/set-up-tests.js';
export type { FileTimeOptions } from '../test-lifecycle/file-time.js';
export type { BetweenTests, TestHooks } from '../test-lifecycle/test-hooks.js';
export type { SharedClusterSetup } from './global-setup.js';
export {
  type ClusterMatchers,
  type ClusterSafeOptions,
  clusterMatchers,
  type MatcherResult,
} from './matchers.js';
export {
  sharedCluster,
  sharedSentinel,
  sharedServer,
  type UseSharedClusterOptions,
  useSharedCluster,
  useSharedSentinel,
  useSharedServer,
} from './shared-cluster.js';
export { type UseClusterOptions, useCluster } from './use-cluster.js';
export type { PassThroughOption } from './use-deployment.js';
export { type UseSentinelOptions, type UseServerOptions, useSentinel, useServer } from './use-server.js';

MissedClients.refuseDuringImports();
