import { describe, expect, it } from 'vitest';
import { startWithManualClock } from './testkit.js';

describe('CONFIG REWRITE', () => {
  it('keeps what was set at run time over a restart, as the file of a real node does', async () => {
    const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
    const [node] = cluster.nodes;
    await node!.command('CONFIG', 'SET', 'cluster-node-timeout', '4000');
    await node!.command('CONFIG', 'SET', 'maxclients', '77');
    expect(await node!.command('CONFIG', 'REWRITE')).toBe('OK');
    await node!.command('CONFIG', 'SET', 'maxclients', '78');
    await node!.restart();
    expect(await node!.command('CONFIG', 'GET', 'cluster-node-timeout')).toEqual([
      'cluster-node-timeout',
      '4000',
    ]);
    expect(await node!.command('CONFIG', 'GET', 'maxclients')).toEqual(['maxclients', '77']);
  });

  it.each([
    ['replica-announce-ip', 'redis.test', ''],
    ['slave-priority', '5', '100'],
    ['requirepass', 'secret', ''],
    ['maxmemory-policy', 'allkeys-lru', 'noeviction'],
    ['appendonly', 'yes', 'no'],
    ['save', '900 1', '60 5'],
  ])('replaces the %s that the node started with', async (name, first, saved) => {
    const cluster = await startWithManualClock({ masters: 1, replicas: 0, config: { [name]: first } });
    const node = cluster.nodes[0]!;
    await node.command('CONFIG', 'SET', name, saved);
    await node.command('CONFIG', 'REWRITE');
    await node.restart();
    expect(await node.command('CONFIG', 'GET', name)).toEqual([name, saved]);
    await cluster.reset();
    await node.restart();
    expect(await node.command('CONFIG', 'GET', name)).toEqual([name, first]);
  });

  it('keeps unchanged directives and renamed commands', async () => {
    const config = { maxclients: 77, 'rename-command': 'ECHO SAY' };
    const node = (await startWithManualClock({ masters: 1, replicas: 0, config })).nodes[0]!;
    const before = await node.command('CONFIG', 'GET', '*');
    await node.command('CONFIG', 'REWRITE');
    await node.restart();
    expect(await node.command('CONFIG', 'GET', '*')).toEqual(before);
    expect(await node.command('SAY', 'hello')).toBe('hello');
  });

  it('keeps the option config beside a file that the user has provided', async () => {
    const files = { '/redis.conf': 'hz 20\n' };
    const node = (await startWithManualClock({ masters: 1, replicas: 0, config: { maxclients: 77 }, files }))
      .nodes[0]!;
    expect(await node.command('CONFIG', 'GET', 'maxclients')).toEqual(['maxclients', '77']);
    expect(await node.command('CONFIG', 'GET', 'hz')).toEqual(['hz', '20']);
  });

  it('keeps a directive that was set back to its default, also after changeAddress()', async () => {
    const cluster = await startWithManualClock({ masters: 1, replicas: 0, config: { hz: 20 } });
    await cluster.nodes[0]!.command('CONFIG', 'SET', 'hz', 10);
    await cluster.nodes[0]!.command('CONFIG', 'REWRITE');
    await cluster.changeAddress(cluster.nodes[0]!);
    expect(await cluster.nodes[0]!.command('CONFIG', 'GET', 'hz')).toEqual(['hz', '10']);
  });

  it('does not keep the ports that changeAddress() replaces', async () => {
    const cluster = await startWithManualClock({ masters: 3, replicas: 0 });
    const [node, other] = cluster.nodes;
    await node!.command('CONFIG', 'REWRITE');
    await cluster.changeAddress(node!);
    expect(await other!.command('CLUSTER', 'NODES')).toContain(`${node!.name}@${node!.busPort}`);
  });
});
