import { withRedisTestCluster } from 'redis-test-cluster/config';

export default withRedisTestCluster({ preset: 'ts-jest', testRegex: '\\.e2e-spec\\.ts$' });
