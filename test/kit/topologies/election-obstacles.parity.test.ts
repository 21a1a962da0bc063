import { expect, it } from 'vitest';
import { needs, redisServer } from '../../support/needs.js';
import { startTestCluster } from '../components/testkit.js';

const engine = redisServer();

it(
  "the timeout error of waitFor('ok') names a real replica that has never synced or may not fail over",
  needs(engine),
  async () => {
    const cluster = await startTestCluster({
      masters: 3,
      replicas: 2,
      engine: engine.path,
      nodeTimeout: 1000,
    });
    const master = cluster.nodeForKey('cart');
    const [restarted, forbidden] = master.replicas;
    await forbidden!.command('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
    await restarted!.kill();
    await master.kill();
    await restarted!.restart();
    const { message } = await cluster.waitFor('ok', { timeout: '4s' }).catch((error) => error);
    expect(message).toContain(`The replica ${restarted!.name} of ${master.name} has never synced`);
    expect(message).toContain(`The replica ${forbidden!.name} of ${master.name} is forbidden to fail over`);
  },
);
