/** What the routes behind the web UI's Keys tab do on built-in nodes and on real servers alike. */
import { expect, it } from 'vitest';
import {
  type ClusterOptions,
  slotForKey,
  startCluster,
  startSentinel,
  startServer,
  type TestNode,
} from '../../../src/index.js';
import { ApiSession } from '../../../src/kit/control/http/api-session.js';
import type { UiKeyPage, UiValue } from '../../../src/kit/report/keys/browse-keys.js';
import type { Deployment } from '../../../src/kit/topologies/deployment.js';

export function openKeyBrowser(cluster: Deployment) {
  const session = new ApiSession(cluster);
  const search = (params: object = {}) => session.call('searchKeys', params) as Promise<UiKeyPage>;
  const view = ({ master, id }: UiKeyPage['keys'][0], params: object = {}) =>
    session.call('viewKey', { on: master, id, ...params }) as Promise<UiValue>;
  return {
    search,
    view,
    names: async (params?: object) => (await search(params)).keys.map(({ name }) => name.text),
    open: async (pattern: string, params?: object) =>
      await view((await search({ pattern })).keys[0]!, params),
  };
}

export const numberedNames = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, index) => `${prefix}${String(index).padStart(3, '0')}`);

const cellsOf = ({ rows }: UiValue) => rows!.map(({ cells }) => cells.map(({ text }) => text));

export function defineKeyBrowsingTests(backend: Pick<ClusterOptions, 'engine' | 'clock'>): void {
  it('the key browser lists the matching keys of all masters in order, by page and by slot', async () => {
    await using cluster = await startCluster({ ...backend, masters: 3, replicas: 0 });
    const users = numberedNames('user:', 120);
    for (const key of [...users.toReversed(), 'other'])
      await cluster.nodeForKey(key).command('SET', key, 'x');
    await cluster.nodeForKey('user:000').command('PEXPIRE', 'user:000', 600_000);
    const { search, names } = openKeyBrowser(cluster);
    const { total, keys, missing } = await search({ pattern: 'user:*' });
    expect({ total, missing }).toEqual({ total: 120, missing: [] });
    expect(keys[0]?.ttlMs).toBeGreaterThan(500_000);
    expect(keys[1]).toMatchObject({
      name: { text: 'user:001' },
      type: 'string',
      ttlMs: null,
      slot: slotForKey('user:001'),
      master: cluster.nodeForKey('user:001').name,
      isStale: false,
    });
    expect(await names({ pattern: 'user:*', offset: 50 })).toEqual(users.slice(50, 100));
    expect(await names({ pattern: 'user:*', offset: 999 })).toEqual(users.slice(100));
    expect(await names({ slot: slotForKey('other') })).toEqual(['other']);
  });

  it('the key browser finds and opens the keys on both sides of a paused migration', async () => {
    await using cluster = await startCluster({ ...backend, masters: 2, replicas: 0 });
    const from = cluster.nodeForKey('a');
    const to = cluster.masters.find((node) => node !== from)!;
    await from.command('SET', '{a}old', 'stays');
    await cluster.migrateSlot({ slot: slotForKey('a'), to, pauseAt: 'migrating' });
    await to.command('ASKING');
    await to.command('SET', '{a}new', 'arrived');
    const { search, open } = openKeyBrowser(cluster);
    expect((await search()).keys).toMatchObject([
      { master: to.name, type: 'string', isStale: false },
      { master: from.name, type: 'string', isStale: false },
    ]);
    expect((await open('*new')).text).toEqual({ text: 'arrived' });
    expect((await open('*old')).text).toEqual({ text: 'stays' });
  });

  it.each([
    ['kill', 'stopped'],
    ['pause', 'paused'],
  ] as const)(
    'the key browser lists the remaining keys after %s() of a master, and names that master as missing',
    async (action, state) => {
      await using cluster = await startCluster({ ...backend, masters: 3, replicas: 0 });
      for (const key of ['a', 'b', 'c']) await cluster.nodeForKey(key).command('SET', key, 'x');
      const down = cluster.nodeForKey('b');
      await down[action]();
      const { search, names } = openKeyBrowser(cluster);
      expect(await names()).toEqual(['a', 'c']);
      expect((await search()).missing).toEqual([
        { master: down.name, what: 'keys', reason: `${down.name} is ${state}`, slots: [[0, 5460]] },
      ]);
      expect((await search({ slot: slotForKey('a') })).missing).toEqual([]);
    },
  );

  it('the key browser pages through each type of collection', async () => {
    await using server = await startServer(backend);
    const node = server.primary;
    // This is more than Redis keeps in a listpack, so a real server needs several steps to scan it.
    const items = numberedNames('item', 620);
    await node.command('RPUSH', 'list', ...items);
    await node.command('SADD', 'set', ...items);
    await node.command('HSET', 'hash', ...items.flatMap((item) => [item, 'v']));
    await node.command('ZADD', 'zset', ...items.flatMap((item, index) => [index + 0.5, item]));
    await Promise.all(
      items.map((item, index) => node.command('XADD', 'stream', `${index + 1}-0`, 'f', item)),
    );
    const { open } = openKeyBrowser(server);
    const all = async (key: string) => {
      const rows: string[][] = [];
      for (let offset = 0; offset < items.length; offset += 50) {
        const value = await open(key, { offset });
        expect(value).toMatchObject({ type: key, size: items.length, offset });
        rows.push(...cellsOf(value));
      }
      expect(cellsOf(await open(key, { offset: 9999 }))).toEqual(rows.slice(600));
      return rows;
    };
    expect(await all('list')).toEqual(items.map((item) => [item]));
    expect((await all('set')).sort()).toEqual(items.map((item) => [item]));
    expect((await all('hash')).sort()).toEqual(items.map((item) => [item, 'v']));
    expect(await all('zset')).toEqual(items.map((item, index) => [item, `${index + 0.5}`]));
    expect(await all('stream')).toEqual(items.map((item, index) => [`${index + 1}-0`, 'f', item]));
  });

  it('the key browser truncates long strings, elements and stream entries, but never within a character', async () => {
    await using server = await startServer(backend);
    await server.primary.command('SET', 'text', '€'.repeat(30_000));
    await server.primary.command('SETBIT', 'bits', 800_000 - 1, 1);
    await server.primary.command('RPUSH', 'list', 'x'.repeat(5000));
    await server.primary.command('XADD', 'stream', '1-1', ...numberedNames('f', 120));
    const { open } = openKeyBrowser(server);
    expect(await open('text')).toMatchObject({
      size: 90_000,
      text: { text: '€'.repeat(21_845), omitted: 24_465 },
    });
    expect((await open('bits')).text).toEqual({ text: '\0'.repeat(65_536), omitted: 34_464 });
    expect((await open('list')).rows).toEqual([{ cells: [{ text: 'x'.repeat(1024), omitted: 3976 }] }]);
    expect((await open('stream')).rows).toMatchObject([{ cells: { length: 101 }, omitted: 10 }]);
  });

  it('the key browser tells apart and opens keys with empty, binary and very long names', async () => {
    await using server = await startServer(backend);
    const long = '[*'.repeat(100_000);
    const keys = ['', `${long}1`, `${long}2`, '\\xff', 'é', Buffer.of(0xfe), Buffer.of(0xff)];
    for (const [index, key] of keys.entries()) await server.primary.command('SET', key, index);
    const { search, view, names } = openKeyBrowser(server);
    const found = (await search()).keys;
    const cut = { text: long.slice(0, 1024), omitted: 198_977 };
    expect(found.map(({ name }) => name)).toEqual([
      { text: '' },
      cut,
      cut,
      { text: '\\xff' },
      { text: 'é' },
      { text: '\\xfe', isBinary: true },
      { text: '\\xff', isBinary: true },
    ]);
    for (const [index, key] of found.entries()) expect((await view(key)).text?.text).toBe(String(index));
    expect(await names({ pattern: 'é*' })).toEqual(['é']);
    await server.primary.command('FLUSHALL');
    for (const key of found) expect(await view(key)).toBeNull();
  });

  it('the key browser reads databases other than 0, also with a password', async () => {
    await using server = await startServer({ ...backend, password: 'secret' });
    await server.primary.command('SELECT', 3);
    await server.primary.command('SET', 'third', 'x');
    const { search, view, names } = openKeyBrowser(server);
    expect(await names()).toEqual([]);
    const { keys } = await search({ db: 3 });
    expect(keys).toMatchObject([{ name: { text: 'third' }, slot: null }]);
    expect((await view(keys[0]!, { db: 3 })).text).toEqual({ text: 'x' });
    await expect.poll(async () => (await search()).databases).toEqual([3]);
    expect((await search({ db: 99 })).missing).toMatchObject([{ reason: 'ERR DB index is out of range' }]);
  });

  it('the key browser follows the primary of a Sentinel group', async () => {
    await using group = await startSentinel({ ...backend, downAfter: '1s' });
    const old: TestNode = group.primary;
    await old.command('SET', 'kept', 'x');
    await group.waitFor('ok');
    const { search } = openKeyBrowser(group);
    expect((await search()).keys).toMatchObject([{ master: old.name, slot: null }]);
    await old.kill();
    expect(await search()).toMatchObject({ total: 0, missing: [{ master: old.name, slots: [] }] });
    await group.waitFor('ok');
    expect(await search()).toMatchObject({ keys: [{ master: group.primary.name }], missing: [] });
  });
}
