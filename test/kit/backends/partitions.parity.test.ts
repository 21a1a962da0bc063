/** A partition also blocks the MIGRATE of a server, and hides its death from its peers. */
import { describe, it } from 'vitest';
import { startCluster, startServer, type TestNode } from '../../../src/index.js';
import { needs, redisServer } from '../../support/needs.js';

describe.for([
  { engine: 'built-in', tls: false },
  { engine: redisServer().path, tls: false },
  { engine: redisServer().path, tls: true },
])(
  'a node that is killed behind blackhole(), with %o',
  { ...needs(redisServer()), concurrent: true },
  (options) => {
    it.for([
      { dead: 0, line: 'master_link_status:up' },
      { dead: 1, line: 'connected_slaves:1' },
    ])('leaves its peer reporting $line until the fault is healed', async ({ dead, line }, { expect }) => {
      await using server = await startServer({ ...options, replicas: 1 });
      const [node, peer] = [server.nodes[dead], server.nodes[1 - dead]] as [TestNode, TestNode];
      const hasNoticed = async () => !String(await peer.command('INFO', 'replication')).includes(line);
      node.blackhole();
      await node.kill();
      expect(await server.runUntil(hasNoticed, { timeout: 300 })).toBe(false);
      server.heal();
      expect(await server.runUntil(hasNoticed, { timeout: '10s' })).toBe(true);
      await server.reset();
      expect(await hasNoticed()).toBe(false);
    });
  },
);

it(
  'a partition between real servers blocks MIGRATE until it heals',
  needs(redisServer()),
  async ({ expect }) => {
    await using cluster = await startCluster({ engine: redisServer().path, replicas: 0, nodeTimeout: '15s' });
    const [source, to] = cluster.masters as [TestNode, TestNode];
    await source.command('MSET', '{b}1', 1, '{b}2', 2);
    await to.command('CLUSTER', 'SETSLOT', 3300, 'IMPORTING', source.id);
    await source.command('CLUSTER', 'SETSLOT', 3300, 'MIGRATING', to.id);
    const migrate = (timeout: number) =>
      source.command('MIGRATE', to.host, to.port, '', 0, timeout, 'KEYS', '{b}1', '{b}2');
    cluster.partition([source], [to]);
    await expect(migrate(200)).rejects.toThrow('IOERR');
    const second = migrate(20_000);
    await expect.poll(() => to.counters.commands('SELECT'), { timeout: 10_000 }).toBe(2);
    expect(await to.command('DBSIZE')).toBe(0);
    cluster.heal();
    // The keys of the first attempt would make it fail with BUSYKEY.
    expect(await second).toBe('OK');
    expect(await to.command('DBSIZE')).toBe(2);
  },
);
