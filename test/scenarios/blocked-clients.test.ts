// Clients blocked on keys while the cluster around them changes. https://redis.io/docs/latest/commands/blpop/
import { describe, expect, it } from 'vitest';
import { keyForNode, slotForKey } from '../../src/index.js';
import { CRON_MS, connectionTo, errorReplyText, masters, replicaOf, startScenario } from './scenario.js';

const FOR_EVER = 0;

describe('clients blocked on keys', () => {
  it('time out in virtual time, to the millisecond', async () => {
    const cluster = await startScenario();
    const [node] = masters(cluster);
    const client = connectionTo(cluster, node);
    const startedAt = cluster.now();
    let endedAt = 0;
    const reply = client.run(['BLPOP', keyForNode(node), 2.5]).then((value) => {
      endedAt = cluster.now();
      return value;
    });
    await cluster.advance(2499);
    expect(endedAt).toBe(0);
    await cluster.advance(1);
    expect(await reply).toBe(null);
    expect(endedAt - startedAt).toBe(2500);
  });

  it('get no element from a list that expires during DEBUG SLEEP in the transaction that created it', async () => {
    const cluster = await startScenario({ config: { 'enable-debug-command': 'yes' } });
    const [node] = masters(cluster);
    const key = keyForNode(node);
    const reply = connectionTo(cluster, node).run(['BLPOP', key, 1]);
    const client = connectionTo(cluster, node);
    await client.run(['MULTI']);
    for (const argv of [
      ['RPUSH', key, 'element'],
      ['PEXPIRE', key, 100],
      ['DEBUG', 'SLEEP', '0.2'],
    ])
      await client.run(argv);
    const done = client.run(['EXEC']);
    await cluster.advance('2s');
    expect(await done).toEqual([1, 1, 'OK']);
    expect(await reply).toBeNull();
  });

  it('are redirected within 100 ms after their slot is lost', async () => {
    // clientsCron of server.c
    const cluster = await startScenario();
    const [node] = masters(cluster);
    const key = keyForNode(node);
    const client = connectionTo(cluster, node);
    for (let round = 0; round < 4; round++) {
      let told = '';
      client.run(['BLPOP', key, FOR_EVER]).catch((error: Error) => {
        told = error.message;
      });
      await cluster.advance(round * 37);
      await node.command('CLUSTER', 'DELSLOTS', slotForKey(key));
      expect(told).toBe('');
      await cluster.advance(CRON_MS);
      expect(told).toMatch(/^CLUSTERDOWN/);
      await node.command('CLUSTER', 'ADDSLOTS', slotForKey(key));
      await cluster.advance(3000);
    }
  });

  it('are redirected even if their timeout passed before the next cron', async () => {
    const cluster = await startScenario();
    const [node] = masters(cluster);
    const key = keyForNode(node);
    const client = connectionTo(cluster, node);
    const told = client
      .run(['XREAD', 'BLOCK', 1, 'STREAMS', key, '$'])
      .catch((error: Error) => error.message);
    await node.command('CLUSTER', 'DELSLOTS', slotForKey(key));
    await cluster.advance(1);
    expect(await told).toMatch(/^CLUSTERDOWN/);
  });

  it('get the pushed element, and the pop is replicated', async () => {
    const cluster = await startScenario();
    const [node] = masters(cluster);
    const key = keyForNode(node);
    const replica = replicaOf(node);
    const client = connectionTo(cluster, node);
    const reply = client.run(['BLPOP', key, FOR_EVER]);
    expect(await node.command('RPUSH', key, 'a', 'b')).toBe(2);
    expect(await reply).toEqual([key, 'a']);
    await cluster.advance(1000);
    const copy = replica.process.node.keyspace.database(0).peek(key);
    expect(copy).toMatchObject({ type: 'list', size: 1 });
  });

  it('have their commands replicated in the non-blocking form', async () => {
    const cluster = await startScenario();
    const [node] = masters(cluster);
    const key = keyForNode(node);
    const target = `{${key}}target`;
    const sent: string[] = [];
    const { propagation } = node.process.node;
    const add = propagation.add.bind(propagation);
    propagation.add = (dbIndex, argv) => {
      sent.push(argv.join(' '));
      add(dbIndex, argv);
    };
    const waiting = [
      ['BLPOP', key, FOR_EVER],
      ['BRPOP', key, FOR_EVER],
      ['BLMPOP', FOR_EVER, 1, key, 'LEFT', 'COUNT', 2],
      ['BLMOVE', key, target, 'LEFT', 'RIGHT', FOR_EVER],
      ['BRPOPLPUSH', key, target, FOR_EVER],
    ].map((command) => connectionTo(cluster, node).run(command));
    await node.command('RPUSH', key, 1, 2, 3, 4, 5, 6);
    await Promise.all(waiting);
    expect(sent).toEqual([
      `RPUSH ${key} 1 2 3 4 5 6`,
      `LPOP ${key}`,
      `RPOP ${key}`,
      `LPOP ${key} 2`,
      `LMOVE ${key} ${target} LEFT RIGHT`,
      `RPOPLPUSH ${key} ${target}`,
    ]);
  });

  it('get an error and are disconnected when their master becomes a replica', async () => {
    const cluster = await startScenario();
    const [old] = masters(cluster);
    const replica = replicaOf(old);
    const client = connectionTo(cluster, old);
    const reply = errorReplyText(client.run(['BLPOP', keyForNode(old), FOR_EVER]));
    await replica.command('CLUSTER', 'FAILOVER');
    await cluster.waitFor(() => replica.role === 'master');
    await cluster.waitFor('ok');
    expect(await reply).toBe(
      'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)',
    );
    const { sessions } = old.process.node;
    expect([...sessions.values()].filter((session) => session.blocked !== null)).toEqual([]);
  });

  it('are redirected to the new master by Valkey 9, except those in WAIT', async () => {
    const cluster = await startScenario({ version: 'valkey-9.1' });
    const [old] = masters(cluster);
    const replica = replicaOf(old);
    const key = keyForNode(old);
    const reply = errorReplyText(connectionTo(cluster, old).run(['BLPOP', key, FOR_EVER]));
    const waiting = connectionTo(cluster, old).run(['WAIT', 9, 60_000]);
    await replica.command('CLUSTER', 'FAILOVER');
    await cluster.waitFor(() => replica.role === 'master');
    await cluster.waitFor('ok');
    expect(await reply).toBe(`MOVED ${slotForKey(key)} ${replica.host}:${replica.port}`);
    await cluster.advance('1m');
    expect(await waiting).toEqual(expect.any(Number));
  });

  it('are redirected when their slot moves to another node', async () => {
    const cluster = await startScenario();
    const [from, to] = masters(cluster);
    const key = keyForNode(from);
    const slot = Number(await from.command('CLUSTER', 'KEYSLOT', key));
    const reply = errorReplyText(connectionTo(cluster, from).run(['BLPOP', key, FOR_EVER]));
    await to.command('CLUSTER', 'SETSLOT', slot, 'NODE', to.id);
    await from.command('CLUSTER', 'SETSLOT', slot, 'NODE', to.id);
    await cluster.advance(1100);
    expect(await reply).toMatch(new RegExp(`^MOVED ${slot} `));
  });

  it('count in INFO and are marked in CLIENT LIST', async () => {
    const cluster = await startScenario();
    const [node] = masters(cluster);
    const key = keyForNode(node);
    const clients = [connectionTo(cluster, node), connectionTo(cluster, node)];
    const replies = clients.map((client) => client.run(['BLPOP', key, `{${key}}other`, 100]));
    const info = String(await node.command('INFO', 'clients'));
    expect(info).toContain('blocked_clients:2\r\n');
    expect(info).toContain('clients_in_timeout_table:2\r\n');
    expect(info).toContain('total_blocking_keys:2\r\n');
    expect(String(await node.command('CLIENT', 'LIST')).match(/flags=b /g)).toHaveLength(2);
    await cluster.advance(100_000);
    expect(await Promise.all(replies)).toEqual([null, null]);
    expect(String(await node.command('INFO', 'clients'))).toContain('total_blocking_keys:0\r\n');
  });

  it('continue with the commands pipelined after the blocking one', async () => {
    const cluster = await startScenario();
    const [node] = masters(cluster);
    const key = keyForNode(node);
    const client = connectionTo(cluster, node);
    const replies = [client.run(['BLPOP', key, FOR_EVER]), client.run(['RPUSH', key, 'later'])];
    await node.command('RPUSH', key, 'first');
    expect(await Promise.all(replies)).toEqual([[key, 'first'], 1]);
  });
});
