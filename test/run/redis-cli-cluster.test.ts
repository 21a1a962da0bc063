/** `--cluster create` of the stand-in for redis-cli, on built-in nodes in virtual time. */
import { describe, expect, it } from 'vitest';
import { type Cluster, startCluster } from '../../src/index.js';
import {
  assignRoles,
  type ReplicaAssignment,
  sharesHostWithMaster,
  spreadOverHosts,
} from '../../src/run/stand-ins/cluster-plan.js';
import { SLOW } from '../support/slow.js';
import { outputOfStandIn } from './redis-cli.js';

function create(cluster: Cluster, flags: string, input = '', beforeSleep = (): unknown => undefined) {
  const args = [
    '--cluster',
    'create',
    ...cluster.nodes.map(({ port }) => `127.0.0.1:${port}`),
    ...flags.split(' '),
  ];
  return outputOfStandIn(args, '7.2', input, async (ms) => {
    await beforeSleep();
    await cluster.advance(ms);
  });
}

describe('--cluster create', () => {
  it('joins masters and replicas after a piped yes', async () => {
    await using cluster = await startCluster({ masters: 6, replicas: 0, formed: false });
    const { code, stdout } = await create(cluster, '--cluster-replicas 1', 'yes\n');
    expect([code, stdout]).toEqual([0, expect.stringMatching(/All 16384 slots covered.\n$/)]);
    await cluster.waitFor('ok');
    const roles = await Promise.all(
      cluster.nodes.map(async (node) => ((await node.command('ROLE')) as string[])[0]),
    );
    expect(roles).toEqual(['master', 'master', 'master', 'slave', 'slave', 'slave']);
  });

  it('changes nothing unless the prompt is answered with yes', async () => {
    await using cluster = await startCluster({ masters: 3, replicas: 0, formed: false });
    expect(await create(cluster, '--cluster-replicas 0', 'y\n')).toMatchObject({ code: 0 });
    for (const node of cluster.nodes)
      expect(await node.command('CLUSTER', 'INFO')).toMatch(/slots_assigned:0\r.*known_nodes:1\r/s);
  });

  it('refuses -1 replicas, at which the real redis-cli crashes', async () => {
    await using cluster = await startCluster({ masters: 3, replicas: 0, formed: false });
    expect(await create(cluster, '--cluster-replicas -1')).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('Invalid configuration for cluster creation'),
    });
  });

  it('fails if a node dies while it waits', async () => {
    await using cluster = await startCluster({ masters: 3, replicas: 0, formed: false });
    expect(await create(cluster, '--cluster-yes', '', () => cluster.nodes[1]?.kill())).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('closed the connection'),
    });
  });

  it('gives up if the nodes cannot reach each other', SLOW, async () => {
    await using cluster = await startCluster({ masters: 3, replicas: 0, formed: false });
    cluster.isolate(cluster.nodes[2]!);
    expect(await create(cluster, '--cluster-yes')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('have not joined within 300 s'),
    });
  });

  it('swaps replicas so that none shares a host with its master, where possible', () => {
    const { pairs } = assignRoles(
      [...'aaabbb'].map((host) => ({ host })),
      1,
    );
    const [first, second] = pairs as [
      ReplicaAssignment<{ host: string }>,
      ReplicaAssignment<{ host: string }>,
    ];
    [first.master, second.master] = [second.master, first.master];
    expect(pairs.filter(sharesHostWithMaster)).toHaveLength(2);
    spreadOverHosts(pairs);
    expect(pairs.filter(sharesHostWithMaster)).toEqual([]);
  });
});
