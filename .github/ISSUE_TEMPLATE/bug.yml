name: Bug report
description: A test fails or hangs, a message is wrong, or a reply differs from a real server's.
labels: [bug]
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Include the whole error with its notes, but no passwords. Say what a real server does, if you know.
    validations:
      required: true
  - type: textarea
    id: test
    attributes:
      label: The smallest test that shows it
      description: Include the options of the nodes, and "redisTestCluster" from package.json if you have it.
      render: typescript
  - type: input
    id: seed
    attributes:
      label: Seed
      description: The REDIS_TEST_CLUSTER_SEED that the failure printed, or else the value of cluster.seed.
  - type: input
    id: client
    attributes:
      label: Redis client and its version
      placeholder: ioredis 6.2.0
    validations:
      required: true
  - type: input
    id: runner
    attributes:
      label: Test runner and its version
      placeholder: vitest 4.1.12
    validations:
      required: true
  - type: dropdown
    id: start
    attributes:
      label: How do the nodes start?
      options:
        - A start function, such as startCluster()
        - A hook, such as useCluster()
        - A fixture, such as clusterTest()
        - The plugin, the wrapper or the setup entry
        - redis-test-cluster run
        - Another command of the command line
  - type: input
    id: versions
    attributes:
      label: Versions of redis-test-cluster, Node.js and the operating system
    validations:
      required: true
