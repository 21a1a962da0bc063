// What clusters of Valkey do in their own way; the functions are those of its cluster_legacy.c.
import { describe, expect, it } from 'vitest';
import { keyForNode, keyForSlot } from '../../src/index.js';
import {
  connectionTo,
  errorReplyText,
  eventsOf,
  fieldsOf,
  masters,
  nodeAsSeenBy,
  replicaOf,
  startScenario,
} from './scenario.js';

describe('SHUTDOWN FAILOVER (clusterAutoFailoverOnShutdown)', () => {
  it('lets one replica take over at once, with every write', async () => {
    const cluster = await startScenario({ version: 'valkey-9.1', replicas: 2 });
    const [master] = masters(cluster);
    const { replicas } = master;
    const key = keyForNode(master);
    await master.command('SET', key, 'last');
    const ended = master.command('SHUTDOWN', 'FAILOVER').catch(() => undefined);
    // The master waits for the next ACK of its replicas, which they send once a second.
    await cluster.waitFor(() => !master.isRunning, { timeout: '2s' });
    await ended;
    expect(replicas.map(({ role }) => role).sort()).toEqual(['master', 'replica']);
    expect(eventsOf(cluster, 'election-started')).toHaveLength(1);
    expect(await cluster.nodeForKey(key).command('GET', key)).toBe('last');
  });

  it('falls back to a failover after the node timeout if a replica runs an older release', async () => {
    const cluster = await startScenario({ version: 'valkey-9.1' });
    const [master] = masters(cluster);
    await cluster.addNode({ replicaOf: master, version: 'valkey-8.1' });
    const ended = master.command('SHUTDOWN', 'FAILOVER').catch(() => undefined);
    await cluster.advance('5s');
    await ended;
    expect(master.isRunning).toBe(false);
    expect(eventsOf(cluster, 'promoted')).toEqual([]);
  });
});

it.each([
  ['7.2', true],
  ['valkey-8.1', false],
] as const)(
  'on %s, a master without slots counts itself towards the FAIL quorum: %s (markNodeAsFailingIfNeeded)',
  async (version, counts) => {
    const cluster = await startScenario({ version, replicas: 0 });
    const [one, two] = masters(cluster);
    const empty = await cluster.addNode();
    await one.kill();
    await two.kill();
    await cluster.advance('60s');
    expect(nodeAsSeenBy(empty, one).isFailing).toBe(counts);
  },
);

it('logs "primary" instead of "master", and redacts the client', async () => {
  const lines: string[] = [];
  const cluster = await startScenario({ version: 'valkey-9.1', onLog: ({ text }) => void lines.push(text) });
  const replica = replicaOf(masters(cluster)[0]);
  await cluster.failover(replica);
  expect(lines).toContain(`Connecting to PRIMARY ${replica.name}`);
  expect(lines).toContain('PRIMARY <-> REPLICA sync started');
  expect(lines.join('\n')).toMatch(
    /accepted \(user request from 'id=\d+ addr=.* name=\*redacted\* user=\*redacted\* /,
  );
  expect(lines.filter((line) => /\bmaster\b/i.test(line))).toEqual([]);
});

it('resets the counters of bus messages at CONFIG RESETSTAT (resetClusterStats)', async () => {
  const cluster = await startScenario({ version: 'valkey-9.1' });
  const [node] = masters(cluster);
  await cluster.advance('5s');
  await node.command('CONFIG', 'RESETSTAT');
  const counts = { cluster_stats_messages_sent: '0', cluster_stats_bytes_received: '0' };
  expect(await fieldsOf(node, 'CLUSTER', 'INFO')).toMatchObject(counts);
});

it('looks up the keys of a migrating slot in the selected database (getNodeByQuery)', async () => {
  const cluster = await startScenario({ version: 'valkey-9.1', config: { 'cluster-databases': '4' } });
  const [source, target] = masters(cluster);
  const key = keyForSlot(7);
  const client = connectionTo(cluster, source);
  await client.run(['SELECT', '2']);
  await client.run(['SET', key, 'in two']);
  await source.command('CLUSTER', 'SETSLOT', 7, 'MIGRATING', target.id);
  expect(await client.run(['GET', key])).toBe('in two');
  expect(await errorReplyText(client.run(['MOVE', key, '1']))).toMatch(/^TRYAGAIN/);
  await client.run(['SELECT', '0']);
  expect(await errorReplyText(client.run(['GET', key]))).toMatch(/^ASK/);
  for (const argv of [['MULTI'], ['SELECT', '2'], ['GET', key]]) await client.run(argv);
  expect(await client.run(['EXEC'])).toEqual(['OK', 'in two']);
});

it('moves the keys of every database with their slot', async () => {
  const cluster = await startScenario({ version: 'valkey-9.1', config: { 'cluster-databases': '4' } });
  const [source, target, third] = masters(cluster);
  const key = keyForSlot(7);
  await source.command('SELECT', 2);
  await source.command('SET', key, 'in two');
  await cluster.migrateSlot({ slot: 7, to: target });
  await cluster.reshard({ from: target, to: third, slots: 10 });
  await third.command('SELECT', 2);
  expect(await third.command('GET', key)).toBe('in two');
});
