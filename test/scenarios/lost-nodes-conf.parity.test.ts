// Compares a master that has lost its nodes.conf with a real redis-server. No failover happens, and its replica syncs
// from the new node at that address. Since Valkey 8.1, the other nodes flag a node as FAIL when another node answers at
// its address, and its replica takes over.
import { expect, it, onTestFinished } from 'vitest';
import {
  type Cluster,
  type ClusterOptions,
  keyForNode,
  type RedisVersion,
  startCluster,
} from '../../src/index.js';
import { since } from '../../src/server/releases/since.js';
import { describeParity, findRedisServer } from '../support/real-redis.js';
import { errorReplyText, masters, replicaOf, runAtKeyOwner } from './scenario.js';

const givesUpLostNodes = since({ valkey: '8.1.0' });

async function storyOn(
  options: ClusterOptions,
): Promise<{ readonly version: RedisVersion; readonly seen: readonly unknown[] }> {
  const cluster: Cluster = await startCluster({ nodeTimeout: '1s', ...options });
  onTestFinished(() => cluster.stop());
  const [master, other] = masters(cluster);
  const replica = replicaOf(master);
  const formerId = master.id;
  const key = keyForNode(master);
  await master.command('SET', key, 'value');
  await master.command('WAIT', 1, 0);
  const seen: unknown[] = [await replica.command('DBSIZE')];

  await master.restart({ nodesConf: 'lost' });
  const flagsOfFormer = async (): Promise<string | undefined> =>
    String(await other.command('CLUSTER', 'NODES'))
      .split('\n')
      .find((line) => line.startsWith(formerId))
      ?.split(' ')
      .slice(1, 3)
      .join(' ');
  if (givesUpLostNodes(master.version)) {
    await cluster.when(async () => (await flagsOfFormer()) === ':0@0 master,fail,noaddr');
    await cluster.waitFor(() => replica.role === 'master');
    await cluster.when(async () => (await replica.command('SET', key, 'new').catch(() => null)) === 'OK');
    seen.push(master.id === formerId, replica.role);
    return { version: master.version, seen };
  }
  await cluster.when(async () => (await flagsOfFormer()) === ':0@0 master,noaddr');
  await cluster.when(async () => (await replica.command('DBSIZE')) === 0, { timeout: 20_000 });
  seen.push(master.id === formerId, replica.role);
  seen.push(await errorReplyText(other.command('GET', key)));

  await other.command('CLUSTER', 'MEET', master.host, master.port);
  await cluster.when(async () => String(await master.command('CLUSTER', 'NODES')).split('\n').length === 7);
  seen.push(await errorReplyText(replica.command('CLUSTER', 'FAILOVER')));
  seen.push(await replica.command('CLUSTER', 'FAILOVER', 'FORCE'));
  await cluster.waitFor(() => replica.role === 'master');
  await cluster.when(
    async () => (await runAtKeyOwner(cluster, 'SET', key, 'new').catch(() => null)) === 'OK',
  );
  return { version: master.version, seen };
}

describeParity('a master that comes back without its nodes.conf', () => {
  it('is replaced by its replica, automatically or after a manual failover, as on real servers', {
    timeout: 60_000,
  }, async () => {
    const { version, seen } = await storyOn({ engine: findRedisServer() ?? '' });
    expect(seen.slice(0, 3)).toEqual([1, false, givesUpLostNodes(version) ? 'master' : 'replica']);
    expect((await storyOn({ version })).seen).toEqual(seen);
  });
});
