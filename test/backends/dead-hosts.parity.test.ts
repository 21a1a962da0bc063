/** A server does not learn through a partition that its peer has died. */
import { describe, it } from 'vitest';
import { startServer, type TestNode } from '../../src/index.js';
import { needs, redisServer } from '../support/needs.js';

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
    ])('leaves its peer at $line until the heal', async ({ dead, line }, { expect }) => {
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
