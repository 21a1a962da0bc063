/** With `clock: 'skipping'`, the clock skips every wait, and stands still while clients work. */
import { expect, it } from 'vitest';
import { keyForNode, keyForSlot } from '../../../src/index.js';
import { errorMatching, START_TIME, startTestCluster } from './testkit.js';

const key = keyForSlot(0);
const OPTIONS = { clock: 'skipping', startTime: START_TIME, seed: 1 } as const;

it('with a skipping clock, a blocking command times out immediately if no data arrives', async () => {
  const cluster = await startTestCluster(OPTIONS);
  expect(await cluster.nodeForSlot(0).command('BLPOP', key, 3600)).toBeNull();
  expect(cluster.now() - START_TIME).toBeGreaterThanOrEqual(3_600_000);
  expect(cluster.now() - START_TIME).toBeLessThan(3_601_000);
});

it.each(['1h', '-1h'])(
  'a skipping clock jumps to the timeout of a blocking command on a node whose clock is off by %s',
  async (skew) => {
    const cluster = await startTestCluster({ ...OPTIONS, masters: 1, replicas: 0 });
    const node = cluster.nodeForSlot(0);
    node.jumpClock(skew);
    expect(await node.command('BLPOP', key, 30)).toBeNull();
    expect(Math.floor((cluster.now() - START_TIME) / 1000)).toBe(30);
  },
);

it('with a skipping clock, a blocking command gets data that is due before its timeout', async () => {
  const cluster = await startTestCluster(OPTIONS);
  const node = cluster.nodeForSlot(0);
  using _late = cluster.inject({ delay: '10s' }, { command: 'RPUSH' });
  const client = cluster.connect(node);
  const answers: string[] = [];
  client.on('data', (bytes: Buffer) => answers.push(`${bytes} after ${cluster.now() - START_TIME}`));
  client.write(`RPUSH ${key} job\r\n`);
  const popped = node.command('BLPOP', key, 30);
  expect(await popped).toEqual([key, 'job']);
  await cluster.when(() => answers.length > 0);
  client.destroy();
  expect(answers).toEqual([':1\r\n after 10000']);
});

it('a skipping clock stands still while no timeout is pending, and after pause()', async () => {
  const cluster = await startTestCluster(OPTIONS);
  const node = cluster.nodeForSlot(0);
  const forEver = node.command('BLPOP', key, 0).catch((error: unknown) => error);
  const other = cluster.masters.find((master) => master !== node)!;
  for (let round = 0; round < 20; round++) await other.command('PING');
  cluster.pause();
  const late = other.command('BLPOP', keyForNode(other), 10);
  const passes = cluster.when(() => cluster.now() > START_TIME, { timeoutMs: 50 });
  await expect(passes).rejects.toMatchObject(errorMatching('TIMEOUT'));
  cluster.resume();
  expect(await late).toBeNull();
  await cluster.stop();
  expect(await forEver).toMatchObject({ code: 'COMMAND_FAILED', command: 'BLPOP', node: node.name });
});
