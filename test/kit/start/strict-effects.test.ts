/** What `strict` changes in one process. testkit/retransmission.test.ts has its effect on heal(). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { describe, expect, it } from 'vitest';
import { STRICT_PAGE, withStrictTable } from '../../../scripts/generate/catalogue/strict-table.js';
import { type ServerOptions, startServer } from '../../../src/index.js';
import { sleep } from '../virtual-time/helpers.js';

it("the manual's table of the effects of strict is up to date", () => {
  const page = readFileSync(join(import.meta.dirname, '../../..', STRICT_PAGE), 'utf8');
  expect(page).toBe(withStrictTable(page));
});

describe('the order of a hash table', () => {
  const NAMES = [...'abcdefghijkl'];
  const config = { 'set-max-listpack-entries': 4, 'hash-max-listpack-entries': 4 };

  async function replyTo(line: string, options: ServerOptions): Promise<string[]> {
    await using server = await startServer({ config, seed: 1, strict: true, ...options });
    const pairs = NAMES.flatMap((name) => [name, name]);
    await server.primary.command('MSET', ...pairs);
    await server.primary.command('HSET', 'hash', ...pairs);
    await server.primary.command('SADD', 'set', ...NAMES);
    return [...new Set((await server.primary.command(...(line.split(' ') as [string]))) as string[])];
  }

  it.each([
    'KEYS ?',
    'SMEMBERS set',
    'SINTER set set',
    'SUNION set none',
    'SDIFF set none',
    'SPOP set 12',
    'SRANDMEMBER set 12',
    'SORT set BY nosort',
    'HGETALL hash',
    'HKEYS hash',
    'HVALS hash',
    'HRANDFIELD hash 12',
  ])('is scrambled in %s only with strict', async (line) => {
    const scrambled = await replyTo(line, {});
    expect(scrambled).not.toEqual(NAMES);
    expect(scrambled.toSorted()).toEqual(NAMES);
    expect(await replyTo(line, { strict: false })).toEqual(NAMES);
  });

  it('depends on the seed, and is the same for fields and values', async () => {
    const fields = await replyTo('HKEYS hash', {});
    expect(await replyTo('HVALS hash', {})).toEqual(fields);
    expect(await replyTo('HKEYS hash', { seed: 2 })).not.toEqual(fields);
  });

  it.each(['SMEMBERS set', 'SUNION set', 'HGETALL hash'])(
    'does not apply to %s of a listpack',
    async (line) => {
      expect(await replyTo(line, { config: {} })).toEqual(NAMES);
    },
  );
});

describe('short durations in virtual time', () => {
  it.each([
    [false, {}, 0],
    [true, {}, 50],
    [true, { roundTrip: 0 }, 0],
  ])('with strict: %s and %j, 100 commands take %i ms', async (strict, options, tookMs) => {
    await using server = await startServer({ strict });
    await server.inVirtualTime(async () => {
      const redis = new Redis(server.url);
      await redis.ping();
      const startMs = Date.now();
      for (let count = 0; count < 100; count++) await redis.ping();
      redis.disconnect();
      expect(Date.now() - startMs).toBe(tookMs);
    }, options);
  });

  it.each([
    ['performance.now()', () => performance.now()],
    ['hrtime.bigint()', () => Number(process.hrtime.bigint() / 1000n)],
    ['hrtime()', () => process.hrtime().reduce((seconds, ns) => seconds * 1e6 + ns / 1000)],
  ])('%s advances at each call with strict, in the same way in every run', async (_, read) => {
    const readings = async (strict: boolean) => {
      await using server = await startServer({
        strict,
        seed: 1,
        clock: 'manual',
        startTime: Date.UTC(2030, 0, 1),
      });
      return await server.inVirtualTime(() => Array.from({ length: 1100 }, read));
    };
    const times = await readings(true);
    expect(times.filter((time, index) => time <= (times[index - 1] ?? 0))).toEqual([]);
    expect(await readings(true)).toEqual(times);
    expect(new Set(await readings(false)).size).toBe(1);
  });

  it('performance.now() measures a whole sleep, and Date advances with it in a busy wait', async () => {
    await using server = await startServer({ strict: true });
    await server.inVirtualTime(async () => {
      const [startMs, dateMs] = [performance.now(), Date.now()];
      await sleep(100);
      expect(performance.now() - startMs).toBeCloseTo(100.001, 4);
      while (performance.now() - startMs < 105);
      expect(Date.now() - dateMs).toBe(105);
    });
  });
});
