/** The environment variable that passes the address of a shared cluster to child processes. */
export const ADDRESS_VARIABLE = 'REDIS_TEST_CLUSTER_ADDRESS';

/** How an address begins; the secret, the host and the port follow. */
export const ADDRESS_FORM = 'redis-test-cluster://';
