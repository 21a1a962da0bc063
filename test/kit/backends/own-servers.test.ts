/** `engine` and attachCluster() with this library's own servers, so that both are covered without redis-server. */
import { expect, it } from 'vitest';
import { attachCluster } from '../../../src/index.js';
import { COMMAND_LINE } from '../../server/redis-server/server-process.js';
import { needs, program } from '../../support/needs.js';
import { SLOW } from '../../support/slow.js';
import { startTestCluster } from '../components/testkit.js';

it('an engine runs a node as a process, restarts it and resets it', {
  ...needs(program('sh')),
  ...SLOW,
}, async () => {
  const engine = { command: [process.execPath, COMMAND_LINE, 'server'] };
  const cluster = await startTestCluster({ masters: 1, replicas: 0, engine });
  const node = cluster.nodeForSlot(0);
  expect(cluster.hasVirtualTime).toBe(false);
  await expect(cluster.inVirtualTime(() => expect.unreachable())).rejects.toMatchObject({
    code: 'UNSUPPORTED',
    message: expect.stringContaining('Use waitFor()'),
  });
  await node.command('SET', 'key', 'value');
  await node.restart({ data: 'kept' });
  await cluster.waitFor('ok');
  expect(await node.command('GET', 'key')).toBe('value');
  await cluster.reset();
  expect(await node.command('DBSIZE')).toBe(0);
});

it('attachCluster() discovers a running cluster and leaves it running', async () => {
  const running = await startTestCluster();
  await running.nodeForKey('key').command('SET', 'key', 'value');
  await using attached = await attachCluster(running.seeds.slice(0, 1));
  expect(attached.nodes.map(({ id }) => id).sort()).toEqual(running.nodes.map(({ id }) => id).sort());
  expect(await attached.nodeForKey('key').command('GET', 'key')).toBe('value');
  await expect(attached.inVirtualTime(() => expect.unreachable())).rejects.toMatchObject({
    code: 'UNSUPPORTED',
  });
  await expect(attached.reset()).rejects.toThrow('allow');
  await attached.stop();
  expect(await running.nodeForKey('key').command('GET', 'key')).toBe('value');
});
