/** The environment variable that passes the address of a shared cluster to child processes. */
export const ADDRESS_VARIABLE = 'REDIS_TEST_CLUSTER_ADDRESS';

/** The scheme of an address. The secret, host and port follow. */
export const ADDRESS_SCHEME = 'redis-test-cluster://';
