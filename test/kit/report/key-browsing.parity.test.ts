/** The routes behind the web UI's Keys tab, on real servers. */
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../../src/index.js';
import { needs, redisServer } from '../../support/needs.js';
import { defineKeyBrowsingTests, openKeyBrowser } from './key-browsing.js';

const engine = redisServer();

describe('browsing keys on an engine', needs(engine), () => {
  defineKeyBrowsingTests({ engine: engine.path });

  it('lists the names while the cluster is down, and says that the types are missing', async () => {
    await using cluster = await startCluster({ engine: engine.path, masters: 2, replicas: 0 });
    const node = cluster.nodeForKey('a');
    await node.command('SET', 'a', 'x');
    await node.command('CLUSTER', 'DELSLOTS', 16_383);
    await expect.poll(() => node.command('CLUSTER', 'INFO')).toContain('cluster_state:fail');
    const { search, open } = openKeyBrowser(cluster);
    expect(await search()).toMatchObject({
      keys: [{ name: { text: 'a' }, type: null }],
      missing: [{ master: node.name, what: 'types', reason: 'CLUSTERDOWN The cluster is down' }],
    });
    await expect(open('a')).rejects.toThrow('CLUSTERDOWN');
  });
});
