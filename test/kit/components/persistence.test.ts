/** These tests check which data the nodes of a cluster have after a restart. */
import { describe, expect, it } from 'vitest';
import { keyForNode } from '../../../src/index.js';
import type { ConfigValue } from '../../../src/server/config/config.js';
import { startWithManualClock } from './testkit.js';

type Config = Readonly<Record<string, ConfigValue>>;

describe('after every node was killed and restarted', () => {
  it.each<[what: string, config: Config, survives: boolean]>([
    ['no data is left, by default', {}, false],
    ['the data of the AOF is left', { appendonly: true }, true],
    [
      'the data of an AOF without an RDB preamble is left',
      { appendonly: true, 'aof-use-rdb-preamble': false },
      true,
    ],
    ['the data that save points have saved is left', { save: '1 1' }, true],
  ])('%s', async (_what, config, survives) => {
    const cluster = await startWithManualClock({ masters: 3, replicas: 1, config });
    const keys = cluster.masters.map((node) => [node, keyForNode(node)] as const);
    for (const [node, key] of keys) await node.command('SET', key, 'value');
    await cluster.advance('5s');
    for (const node of cluster.nodes) await node.kill();
    for (const node of cluster.nodes) await node.restart();
    await cluster.waitFor('ok');
    for (const [node, key] of keys) {
      const owner = cluster.nodeForSlot(node.slots[0]?.[0] ?? 0);
      expect(await owner.command('EXISTS', key)).toBe(survives ? 1 : 0);
    }
  });
});

describe('a replica that was restarted', () => {
  it.each<[what: string, config: Config, partial: boolean]>([
    ['gets a full resync, by default', {}, false],
    ['continues from its RDB file with a partial resync', { save: '1 1' }, true],
  ])('%s', async (_what, config, partial) => {
    const cluster = await startWithManualClock({ masters: 1, replicas: 1, config });
    const [master] = cluster.masters;
    const [replica] = cluster.replicas;
    await master!.command('SET', 'key', 'value');
    await cluster.advance('5s');
    await replica!.kill();
    await master!.command('SET', 'other', 'value');
    await replica!.restart();
    await cluster.advance('10s');
    expect(await replica!.command('DBSIZE')).toBe(2);
    const stats = String(await master!.command('INFO', 'stats'));
    expect(/sync_partial_ok:(\d+)/.exec(stats)?.[1]).toBe(partial ? '1' : '0');
  });
});

it('a node loads an AOF directory from the option files, at the start and after reset()', async () => {
  const files = {
    'appendonlydir/appendonly.aof.manifest': 'file appendonly.aof.7.incr.aof seq 7 type i\n',
    'appendonlydir/appendonly.aof.7.incr.aof': '*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n',
  };
  const cluster = await startWithManualClock({
    masters: 1,
    replicas: 0,
    config: { appendonly: true },
    files,
  });
  expect(await cluster.nodeForKey('n').command('INCR', 'n')).toBe(2);
  await cluster.reset();
  expect(await cluster.nodeForKey('n').command('GET', 'n')).toBe('1');
});
