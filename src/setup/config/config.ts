/** `redis-test-cluster/config`: one line in the configuration of vitest or Jest, which installs the setup entry and guards the whole run. */

export { withRedisTestCluster } from './jest-config.js';
export type { RunnerOptions } from './main-process.js';
export { redisTestCluster, type VitestPlugin } from './vitest-plugin.js';
