/** `redis-test-cluster/config`: one line in the configuration of vitest or Jest, which gives each test file its nodes and guards the whole run. */

export { withRedisTestCluster } from './jest-config.js';
export type { RunnerOptions } from './main-process.js';
export { redisTestCluster, type VitestPlugin } from './vitest-plugin.js';
