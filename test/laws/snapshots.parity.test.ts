/** Snapshots between built-in nodes and real servers. */
import { expect, it } from 'vitest';
import { startTestCluster, startWithManualClock } from '../kit/components/testkit.js';
import { downloadedServer, needs, redisServer } from '../support/needs.js';
import { functionLibrary, HASH_TAGS, readKeys, readLibraries, sendForKey, WRITES } from './data.js';

const redis = redisServer();
const valkey = downloadedServer('valkey-server-9.1');

it(
  'a snapshot carries every common type to a real server and back, during a migration',
  needs(redis),
  async () => {
    const [ours, real] = await Promise.all([
      startWithManualClock({ version: 'valkey-9.1' }),
      startTestCluster({ engine: redis.path, replicas: 0, config: { 'lazyfree-lazy-user-flush': 'yes' } }),
    ]);
    const types = Object.keys(WRITES).filter((type) => !/ttl|group|nacked/i.test(type));
    const keys = HASH_TAGS.flatMap((tag) => types.map((type) => `0 {${tag}}${type}`));
    for (const key of keys) await sendForKey(ours, 0, key.slice(2), WRITES[key.slice(5)]);
    await ours.nodeForKey('a').command('FUNCTION', 'LOAD', functionLibrary('one'));
    const expected = await readKeys(ours, keys);
    await real.restore(await ours.snapshot());
    expect(await readKeys(real, keys)).toEqual(expected);
    expect(await readLibraries(real)).toEqual([['one'], [], []]);

    await real.migrateSlot({ key: 'a', to: real.nodeForKey('b'), pauseAt: { keys: 3 } });
    await real.restore(await real.snapshot());
    await ours.reset();
    await ours.restore(await real.snapshot());
    expect(await readKeys(ours, keys)).toEqual(expected);

    await ours.nodeForKey('c').command('SETBIT', 'c', 80_000_000, 1);
    await ours.nodeForKey('c').command('SET', '{c}next', 1);
    const tooLarge = await ours.snapshot();
    await real.nodeForKey('c').command('CONFIG', 'SET', 'maxmemory', '8mb');
    await expect(real.restore(tooLarge)).rejects.toThrow(/OOM.*previous data was put back/);
    await real.nodeForKey('c').command('CONFIG', 'SET', 'min-replicas-to-write', 1);
    await expect(real.restore(tooLarge)).rejects.toThrow(/NOREPLICAS.*Nothing was changed/);
    expect(await readKeys(real, [...keys, '0 c'])).toEqual(expected);
  },
);

it('a snapshot keeps databases and hash field TTLs on a real Valkey', needs(valkey), async () => {
  const options = { masters: 1, replicas: 0, config: { 'cluster-databases': 4 } };
  const [ours, real] = await Promise.all([
    startWithManualClock({ ...options, version: 'valkey-9.1' }),
    startTestCluster({ ...options, engine: valkey.path }),
  ]);
  await sendForKey(ours, 3, 'a', WRITES.fieldTtl);
  for (const [from, to] of [
    [ours, real],
    [real, ours],
  ]) {
    await to.restore(await from.snapshot());
    expect(await sendForKey(to, 3, 'a', ['HTTL K FIELDS 2 f g'])).toEqual([[expect.closeTo(3000, -2), -1]]);
  }
});
