import { redisTestCluster } from 'redis-test-cluster/config';
import { defineConfig } from 'vitest/config';

export default defineConfig({ plugins: [redisTestCluster()], test: { silent: 'passed-only' } });
