/** Where a shared cluster is, for the processes below the one that has it. */
export const ADDRESS_VARIABLE = 'REDIS_TEST_CLUSTER_ADDRESS';

/** How an address begins; the secret, the host and the port follow. */
export const ADDRESS_FORM = 'redis-test-cluster://';
