import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { createFunctionPayload } from '../../src/server/rdb/function-payload.js';
import { REDIS_VERSIONS } from '../../src/server/releases/releases.js';
import { since } from '../../src/server/releases/since.js';
import { errorMatching, startWithManualClock } from '../kit/components/testkit.js';
import { functionLibrary, HASH_TAGS, readKeys, readLibraries, sendForKey, WRITES } from './data.js';

/** Written by the first released version, on release 7.2. */
const FORMAT_1 = JSON.parse(readFileSync('test/laws/files/snapshot-format-1.json', 'utf8'));
const DATABASES = { version: 'valkey-9.1', config: { 'cluster-databases': 4 } };
const start = (options = {}) => startWithManualClock({ replicas: 0, ...options });

it('restore() on Redis 6.2 refuses a snapshot that has functions', async () => {
  const cluster = await start({ version: '6.2', masters: 1 });
  await expect(cluster.restore(FORMAT_1)).rejects.toMatchObject(
    errorMatching('COMMAND_FAILED', 'use 7.0 or later'),
  );
});

it.each(REDIS_VERSIONS.filter(since('7.0')))(
  'restore() accepts a snapshot file of format 1 on %s',
  async (version) => {
    const cluster = await start({ version, masters: 1 });
    await cluster.restore(FORMAT_1);
    expect(
      await readKeys(
        cluster,
        ['string', 'list', 'set', 'zset', 'hash', 'stream'].map((key) => `0 ${key}`),
      ),
    ).toEqual({
      '0 string': ['string', 60_000, 'größe'],
      '0 list': ['list', -1, ['a', '1']],
      '0 set': ['set', -1, ['a', 'b']],
      '0 zset': ['zset', -1, ['a', 1.5]],
      '0 hash': ['hash', -1, 1, ['v', null, null]],
      '0 stream': ['stream', -1, [['1-1', ['f', 'v']]], []],
    });
    expect(await cluster.nodes[0].command('FCALL', 'one', 0)).toBe(1);
    expect((await cluster.snapshot()).format).toBe('redis-test-cluster snapshot 3');
  },
);

it('restore() brings back non-zero databases, hash field TTLs, idle times and functions loaded on only one master', async () => {
  const cluster = await start(DATABASES);
  await sendForKey(cluster, 3, 'a', WRITES.fieldTtl);
  await sendForKey(cluster, 0, 'b', WRITES.group);
  await cluster.nodeForKey('a').command('FUNCTION', 'LOAD', functionLibrary('one'));
  await cluster.advance('1s');
  const saved = await cluster.snapshot();
  await cluster.reset();
  await cluster.advance('1h');
  await cluster.restore(saved);
  expect(await sendForKey(cluster, 3, 'a', ['HTTL K FIELDS 2 f g'])).toEqual([[2999, -1]]);
  expect(await sendForKey(cluster, 0, 'b', ['XPENDING K g - + 1'])).toEqual([[['1-1', 'c', 1000, 1]]]);
  expect(await readLibraries(cluster)).toEqual([['one'], [], []]);
});

it.each(['continue', 'abort'])(
  'snapshots work in the middle of a slot migration, which can then %s',
  async (ending) => {
    const cluster = await start();
    await cluster.nodeForKey('a').command('MSET', '{a}1', 1, '{a}2', 2);
    const move = await cluster.migrateSlot({ key: 'a', to: cluster.nodeForKey('b'), pauseAt: { keys: 1 } });
    await cluster.restore(await cluster.snapshot());
    await move[ending]();
    expect(await cluster.nodeForKey('a').command('MGET', '{a}1', '{a}2')).toEqual(['1', '2']);
  },
);

it('snapshot() refuses to run if the keys of a dead master would be missing', async () => {
  const cluster = await start();
  await cluster.nodeForSlot(0).kill();
  await expect(cluster.snapshot()).rejects.toMatchObject(
    errorMatching('INVALID_ARGUMENT', 'slot 0 has no running master'),
  );
});

describe('a refused restore() changes nothing', () => {
  const [name, value] = FORMAT_1.keys[0];
  const withKey = (entry) => () => ({ ...FORMAT_1, keys: [...FORMAT_1.keys, entry] });
  const takenOn = (options, db, lines) => async () => {
    const source = await start({ masters: 1, ...options });
    await sendForKey(source, db, 'k', lines);
    return await source.snapshot();
  };
  const following =
    (...command) =>
    (cluster) =>
      cluster.nodes[2].command(...command).then(() => FORMAT_1);

  it.each([
    ["'k' has hash fields with a TTL, which release 7.2", takenOn(DATABASES, 0, WRITES.fieldTtl)],
    ['keys in database 3', takenOn(DATABASES, 3, WRITES.string)],
    ['type vectorset', takenOn({ version: '8.6' }, 0, WRITES.vectorset)],
    ['checksum is wrong', withKey(['aw==', `/${value.slice(1)}`, null])],
    ['twice', withKey([name, value, null])],
    ['keys[6] must be', withKey(['aw==', value, 'soon'])],
    ['needs a newer version', () => ({ format: 'redis-test-cluster snapshot 99' })],
    ['libraries are damaged', () => ({ ...FORMAT_1, functions: 'AAAA' })],
    [
      'Error compiling',
      () => ({ ...FORMAT_1, functions: createFunctionPayload(['#!lua name=x\n('], 10).toString('base64') }),
    ],
    ['OOM', following('CONFIG', 'SET', 'maxmemory', 1)],
    ['NOREPLICAS', following('CONFIG', 'SET', 'min-replicas-to-write', 1)],
    ['writes are paused', following('CLIENT', 'PAUSE', 1000, 'WRITE')],
  ])('refuses %s', async (reason, prepare) => {
    const cluster = await start();
    for (const key of HASH_TAGS) await cluster.nodeForKey(key).command('SET', key, 'before');
    await expect(cluster.restore(await prepare(cluster))).rejects.toThrow(reason);
    for (const key of HASH_TAGS) expect(await cluster.nodeForKey(key).command('KEYS', '*')).toEqual([key]);
  });
});

it('restore() uses the new content of a snapshot that was edited since the last restore()', async () => {
  const cluster = await start({ masters: 1 });
  await cluster.nodes[0].command('MSET', '{a}1', 'one', '{a}2', 'two');
  const saved = await cluster.snapshot();
  await cluster.restore(saved);
  saved.keys[0][1] = saved.keys[1][1];
  await cluster.restore(saved);
  expect(await cluster.nodes[0].command('GET', '{a}1')).toBe('two');
});

it("restore() does not copy functions to a master that claims another master's slot", async () => {
  const cluster = await startWithManualClock({ masters: 3, replicas: 0 });
  const [first, , last] = cluster.masters;
  await first.command(
    'FUNCTION',
    'LOAD',
    "#!lua name=one\nredis.register_function('one', function() return 1 end)",
  );
  await cluster.disputeSlot(15_495, [last, first], { epochs: [9, 1] });
  await cluster.restore(await cluster.snapshot());
  expect(await first.command('FUNCTION', 'LIST')).toHaveLength(1);
  expect(await last.command('FUNCTION', 'LIST')).toEqual([]);
});
