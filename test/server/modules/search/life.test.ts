/** Indexes in files, on replicas and in snapshots. */
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster, startSentinel, startServer, type TestNode } from '../../../../src/index.js';
import { keysOf, OPTIONS, run, textFields } from './support.js';

async function fill(node: TestNode): Promise<void> {
  await run(node, 'FT.CREATE real PREFIX 1 item: SCHEMA title TEXT');
  await run(node, 'FT.ALTER real SCHEMA ADD n NUMERIC');
  await run(node, 'FT.ALIASADD shop real');
  await run(node, 'HSET item:1 title shoes n 1');
  await run(node, 'HSET item:2 title shoe n 2');
}

const QUERY = 'shoe @n:[2 2]';

it('counts the indexes in INFO search, but not in a bare INFO', async () => {
  await using server = await startServer(OPTIONS);
  await fill(server.primary);
  for (const section of ['search', 'modules', 'everything'])
    expect(await run(server.primary, `INFO ${section}`)).toContain('search_number_of_indexes:1\r\n');
  expect(await run(server.primary, 'INFO')).not.toContain('search_number_of_indexes');
});

it('indexes existing keys in the background', async () => {
  await using server = await startServer(OPTIONS);
  await run(server.primary, 'HSET a n 1');
  await run(server.primary, 'FT.CREATE shop SCHEMA n NUMERIC');
  await run(server.primary, 'FT.CREATE later SKIPINITIALSCAN SCHEMA n NUMERIC');
  await run(server.primary, 'HSET b n 1');
  expect(await keysOf(server.primary)).toEqual(['b']);
  await server.advance(5);
  expect(await keysOf(server.primary)).toEqual(['a', 'b']);
  expect(await keysOf(server.primary, '*', 'later')).toEqual(['b']);
});

it.each([
  ['an RDB file', {}, 'SAVE'],
  ['an AOF', { appendonly: 'yes' }, 'PING'],
  ['a rewritten AOF', { appendonly: 'yes' }, 'BGREWRITEAOF'],
  ['an AOF without an RDB preamble', { appendonly: 'yes', 'aof-use-rdb-preamble': 'no' }, 'BGREWRITEAOF'],
])('loads indexes and aliases from %s', async (_name, config, save) => {
  await using server = await startServer({ ...OPTIONS, config });
  await fill(server.primary);
  await run(server.primary, save);
  await server.advance('2s');
  await server.primary.kill();
  await server.primary.restart();
  expect(await keysOf(server.primary, QUERY)).toEqual(['item:2']);
});

it('keeps indexes through DEBUG RELOAD, and drops them at FLUSHALL and reset()', async () => {
  await using server = await startServer({ ...OPTIONS, config: { 'enable-debug-command': 'yes' } });
  for (const drop of [() => server.flush(), () => server.reset()]) {
    await fill(server.primary);
    await run(server.primary, 'DEBUG RELOAD');
    expect(await keysOf(server.primary, QUERY)).toEqual(['item:2']);
    await drop();
    await expect(keysOf(server.primary)).rejects.toThrow('Index not found: shop');
  }
});

it('replicates indexes in the replication stream and in a full synchronization', async () => {
  await using group = await startSentinel(OPTIONS);
  const [streamed, synchronized] = group.replicas as [TestNode, TestNode];
  await synchronized.kill();
  await fill(group.primary);
  await synchronized.restart();
  await group.waitFor('in-sync');
  for (const replica of [streamed, synchronized]) expect(await keysOf(replica, QUERY)).toEqual(['item:2']);
  await expect(run(streamed, 'FT.DROPINDEX real')).rejects.toThrow('READONLY');
  await run(group.primary, 'FT.DROPINDEX shop DD');
  await group.waitFor('in-sync');
  expect([await run(streamed, 'FT._LIST'), await run(streamed, 'DBSIZE')]).toEqual([[], 0]);
});

it('restores the indexes of a snapshot on another topology, and refuses it without the module', async () => {
  await using server = await startServer(OPTIONS);
  await fill(server.primary);
  const saved = JSON.parse(JSON.stringify(await server.snapshot()));
  await using cluster = await startCluster({ ...OPTIONS, masters: 3, replicas: 1 });
  await cluster.restore(saved);
  expect(await keysOf(cluster.replicas[0]!, QUERY)).toEqual(['item:2']);
  expect((await cluster.snapshot()).definitions).toEqual(saved.definitions);

  await using plain = await startServer({ clock: 'manual' });
  await run(plain.primary, 'SET kept 1');
  await expect(plain.restore(saved)).rejects.toThrow('FT.CREATE needs a module that is not loaded');
  expect(await run(plain.primary, 'KEYS *')).toEqual(['kept']);
});

it('lets an ACL user use an index only with access to all of its prefixes', async () => {
  await using server = await startServer(OPTIONS);
  await fill(server.primary);
  await run(server.primary, 'ACL SETUSER app on nopass +@all ~item:1*');
  const redis = new Redis(server.url, { username: 'app', password: 'any', protocol: 2 });
  onTestFinished(() => redis.disconnect());
  await expect(redis.call('FT.SEARCH', 'shop', '*')).rejects.toThrow('NOPERM');
  await expect(redis.call('FT.DROPINDEX', 'real', 'DD')).rejects.toThrow('NOPERM');
  await run(server.primary, 'ACL SETUSER app ~it*');
  expect(await redis.call('FT.SEARCH', 'shop', '*', 'LIMIT', 0, 0)).toEqual([2]);
});

it('hides keys and fields that have expired, and forgets keys that were evicted or moved', async () => {
  await using server = await startServer({ ...OPTIONS, config: { 'enable-debug-command': 'yes' } });
  const { primary } = server;
  await run(primary, 'DEBUG SET-ACTIVE-EXPIRE 0');
  await run(primary, 'FT.CREATE shop SCHEMA n NUMERIC');
  for (const key of ['expired', 'field', 'moved', 'kept']) await run(primary, `HSET ${key} n 1 other 1`);
  for (const line of ['PEXPIRE expired 10', 'HPEXPIRE field 10 FIELDS 1 n', 'MOVE moved 1'])
    await run(primary, line);
  await server.advance(20);
  expect(await keysOf(primary, '@n:[1 1]')).toEqual(['kept']);
  await run(primary, 'CONFIG SET maxmemory-policy allkeys-random maxmemory 1');
  expect(await keysOf(primary)).toEqual([]);
});

it('loads a FILTER, fields and aliases that only release 0.3.0 accepted from clients', async () => {
  const commands = [
    ['_FT._CREATEIFNX', 'real', 'FILTER', '@n-1 > 0 && 1 < 2 < 3', 'SCHEMA', 'n', 'NUMERIC'],
    ...['added', 'updated'].map((name) => ['_FT._CREATEIFNX', name, 'SCHEMA', 'n', 'NUMERIC']),
    ['_FT._CREATEIFNX', 'wide', 'SCHEMA', 'a\0b', 'TAG'],
    ['_FT._ALTERIFNX', 'wide', 'SCHEMA', 'ADD', ...textFields(33).split(' '), 'n', 'NUMERIC'],
    ['_FT._ALIASADDIFNX', 'added', 'real'],
    ['_FT.ALIASUPDATE', 'updated', 'real'],
    ...['added', 'updated'].map((name) => ['_FT._DROPINDEXIFX', name]),
    ['HSET', 'one', 'n', '1'],
    ['HSET', 'two', 'n', '2'],
  ];
  const encoded = commands.map(
    (argv) => `*${argv.length}\r\n${argv.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`,
  );
  const files = { 'appendonly.aof': Buffer.from(encoded.join('')) };
  await using server = await startServer({ ...OPTIONS, files, config: { appendonly: 'yes' } });
  await using cluster = await startCluster(2, 0, OPTIONS);
  await cluster.restore(await server.snapshot());
  for (const node of [server.primary, ...cluster.masters])
    for (const alias of ['added', 'updated']) expect(await keysOf(node, '*', alias)).toEqual(['two']);
  expect(await keysOf(cluster.masters[0]!, '@n:[1 1]', 'wide')).toEqual(['one']);
});
