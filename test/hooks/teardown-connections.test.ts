/** A kept cluster client opens its connection to a master at its first command there, which can be in a teardown. */
import { Cluster } from 'ioredis';
import { describe, expect } from 'vitest';
import { clusterTest } from '../../src/hooks/vitest.js';

for (const strict of [true, 'latest'] as const) {
  const test = clusterTest({ replicas: 0, virtualTime: true, strict }).extend(
    'redis',
    { scope: 'file' },
    async ({ cluster }, { onCleanup }) => {
      const redis = new Cluster(cluster.seeds);
      onCleanup(() => redis.disconnect());
      await redis.get('a');
      return redis;
    },
  );

  describe(`with strict: ${strict}`, () => {
    const keys = ['a', 'b', 'c'];
    let runs = 0;
    test.afterEach(({ redis }) => Promise.all(keys.map((key) => redis.del(key))));
    test("a test can use a connection that the previous test's afterEach has opened", { repeats: 1 }, async ({
      redis,
    }) => {
      for (const key of runs++ === 0 ? ['a'] : keys) expect(await redis.incr(key)).toBe(1);
    });
  });
}
