// The clock of one machine is set while the others go on: mstime() of Redis jumps, the timers of its event loop do not.
import { describe, expect, it } from 'vitest';
import { keyForNode } from '../../src/index.js';
import { clusterInfoStateOf, connectionTo, eventsOf, masters, replicaOf, startScenario } from './scenario.js';

describe('a node whose clock jumps', () => {
  it('expires keys and times out clients by its new time', async () => {
    const cluster = await startScenario();
    const [node, other] = masters(cluster);
    const key = keyForNode(node);
    for (const master of [node, other]) await master.command('SET', keyForNode(master), 'value', 'EX', 60);
    const waiting = connectionTo(cluster, node).run(['BLPOP', `{${key}}:jobs`, 90]);
    node.jumpClock('2m');
    expect(await waiting).toBeNull();
    expect(await node.command('GET', key)).toBeNull();
    expect(await other.command('GET', keyForNode(other))).toBe('value');
    const [seconds] = (await node.command('TIME')) as string[];
    expect(Number(seconds)).toBe(Math.floor(cluster.now() / 1000) + 120);
    expect(cluster.timeline()).toContain('its clock jumps by 120000 ms');
  });

  it('delays the timeouts of clients when the clock is set back', async () => {
    const cluster = await startScenario();
    const [node] = masters(cluster);
    let hasEnded = false;
    const waiting = connectionTo(cluster, node).run(['BLPOP', `{${keyForNode(node)}}:jobs`, 2]);
    node.jumpClock('-5s');
    void waiting.then(() => {
      hasEnded = true;
    });
    await cluster.advance(6999);
    expect(hasEnded).toBe(false);
    await cluster.advance(1);
    expect(await waiting).toBeNull();
  });

  it('does not suspect healthy nodes, and keeps its role', async () => {
    // A node pings before it suspects, because PFAIL counts from the ping (clusterCron of cluster.c).
    const cluster = await startScenario({ nodeTimeout: '2s' });
    await cluster.advance('5s');
    const [node] = masters(cluster);
    for (const by of ['1h', '-10s', -1, 3_600_000]) {
      node.jumpClock(by);
      await cluster.advance('15s');
    }
    expect(eventsOf(cluster, 'pfail')).toEqual([]);
    expect(node.role).toBe('master');
    expect(await clusterInfoStateOf(node)).toBe('ok');
    expect(replicaOf(node).process.node.replication.isMasterLinkUp()).toBe(true);
  });

  it('keeps its clock offset through a restart, and loses it at reset()', async () => {
    const cluster = await startScenario();
    const [node] = masters(cluster);
    const aheadS = async (): Promise<number> =>
      Number(((await node.command('TIME')) as string[])[0]) - Math.floor(cluster.now() / 1000);
    node.jumpClock('1d');
    await node.restart();
    expect(await aheadS()).toBe(86_400);
    await cluster.reset();
    expect(await aheadS()).toBe(0);
  });

  it('refuses an invalid duration', async () => {
    const cluster = await startScenario();
    for (const by of ['soon', '--1h', Number.NaN, '1h -5m'])
      expect(() => cluster.nodes[0]?.jumpClock(by)).toThrow('jumpClock(): by must be milliseconds');
  });
});

it('a master whose clock was set back still notices that it is cut off (clusterCron)', async () => {
  const cluster = await startScenario({ replicas: 0 });
  const [master] = masters(cluster);
  await cluster.advance('10s');
  await master.jumpClock(-3_600_000);
  // Its random pings are answered, which brings the times of the last pongs back as well.
  await cluster.advance('10s');
  cluster.isolate(master);
  await cluster.advance('30s');
  expect(await master.command('CLUSTER', 'INFO')).toContain('cluster_state:fail');
});
