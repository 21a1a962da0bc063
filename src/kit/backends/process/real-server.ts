/**
 * The environment variable that makes the fake redis-server of the `run` command refuse to be an `engine`.
 */
export const WANTS_REAL_SERVER = 'REDIS_TEST_CLUSTER_WANTS_REAL_SERVER';
