// This test needs a process of its own. If the nodes of a glide cluster client stop right after its close(), it
// goes on reconnecting to their ports, also with real servers. It would then reach the nodes of later files.
import { describe, expect, it, onTestFinished } from 'vitest';
import { betweenTestsPlanOf } from '../../../src/api/between-tests-plan.js';
import { startCluster } from '../../../src/index.js';
import { glide, needs } from '../../support/needs.js';

describe('a cluster client of valkey-glide', needs(glide()), () => {
  it('has sent a failed write again before the data is deleted', async () => {
    const { GlideClusterClient, Logger } = await import('@valkey/valkey-glide');
    Logger.setLoggerConfig('off');
    await using cluster = await startCluster(3, 0);
    const client = await GlideClusterClient.createClient({
      addresses: cluster.seeds,
      requestTimeout: 20_000,
      advancedConfiguration: { connectionTimeout: 20_000 },
    });
    onTestFinished(() => client.close());
    const plan = betweenTestsPlanOf('reset', 20_000);
    await cluster.betweenTests(plan);
    await cluster.nodeForKey('visits').kill();
    const write = client.incr('visits').catch(() => undefined);
    await cluster.advance(50);
    await cluster.betweenTests(plan);
    await write;
    expect(await cluster.nodeForKey('visits').command('GET', 'visits')).toBeNull();
  });
});
