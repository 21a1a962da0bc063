/**
 * An environment variable that is set for a program that this package starts itself, such as the one that the
 * option `engine` names, which may therefore start beside a real server. `redis-test-cluster run` puts a fake
 * redis-server on the PATH. The fake refuses to run when it sees this variable, so that it is not mistaken for a
 * real server.
 */
export const WANTS_REAL_SERVER = 'REDIS_TEST_CLUSTER_WANTS_REAL_SERVER';
