/** A stream reader that outlives the tests gets the entries of each one. */
import { Redis } from 'ioredis';
import { beforeAll, describe, expect, it } from 'vitest';
import { useServer } from '../../src/hooks/vitest.js';
import { sleep } from '../virtual-time/helpers.js';

/** Reads a stream until the client closes. @returns the ids that it has read so far. */
function follow(redis: Redis, key: string, pauseMs = 0): string[] {
  const ids: string[] = [];
  const loop = async (): Promise<never> => {
    for (;;) {
      const reply = await redis.xread('BLOCK', 0, 'STREAMS', key, ids.at(-1) ?? '$');
      ids.push(...reply![0]![1].map(([id]) => id));
      if (pauseMs > 0) await sleep(pauseMs);
    }
  };
  loop().catch(() => undefined);
  return ids;
}

describe('on a clock that is behind the real date', () => {
  const server = useServer({ strict: 'latest', virtualTime: { roundTrip: 0 } });
  let ids: string[];
  beforeAll(async () => {
    server.parts.pump.shift(-60_000);
    const redis = new Redis(server.url);
    await redis.ping();
    ids = follow(redis, 'feed');
    return () => redis.disconnect();
  });

  it('tests within one millisecond get different ids', { repeats: 3 }, async () => {
    const { length } = ids;
    const id = await server.primary.command('XADD', 'feed', '*', 'a', 1);
    await server.advance(0);
    expect(ids.slice(length)).toEqual([id]);
  });
});
