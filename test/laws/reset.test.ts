import { describe, expect, it } from 'vitest';
import { openSocket, readFromSocket, startWithManualClock } from '../kit/components/testkit.js';
import { checkScenario } from './check.js';
import { connectInMemory } from './wire.js';

const atomic = (pauseAt) => ({
  call: 'migrateSlot',
  params: { how: 'atomic', key: 'a', to: { $: 'master', n: 0 }, pauseAt },
});
const send = (line) => ({ send: line.split(' '), on: 0 });

it.each([
  ['HOTKEYS', '8.6', send('HOTKEYS START METRICS 1 NET')],
  ['COMMANDLOG', 'valkey-9.1', send(`SET b ${'x'.repeat(1_100_000)}`)],
  ['ACL LOG', '7.2', send('AUTH nobody wrong')],
  ['statistics', '7.2', send('GET b')],
  ['a migration of Redis', '8.6', atomic('handoff')],
  ['a migration of Valkey', 'valkey-9.1', atomic('failover-paused')],
])('reset() leaves no trace of %s', async (_what, version, step) => {
  const setup = { topology: 'cluster', version, clock: 'manual', seed: 1, masters: 2, replicas: 0 };
  await expect(
    checkScenario({ setup, steps: [step, { call: 'reset', on: 0, params: {} }] }),
  ).resolves.toBeUndefined();
});

describe.each([
  ['rewound', 'PING'],
  ['replaced', 'CONFIG SET maxmemory-samples 9'],
])('when the nodes are %s', (how, command) => {
  it('clients keep their state through reset(), and no time passes', async () => {
    const cluster = await startWithManualClock();
    const node = cluster.nodeForKey('a');
    const [subscriber, worker, late, cache, watcher] = Array.from({ length: 5 }, () =>
      connectInMemory(cluster, node),
    );
    await node.command('SET', 'a', 1);
    await subscriber('SUBSCRIBE news');
    await worker('CLIENT SETNAME worker', 'BLPOP {a}jobs 0');
    await late('BLPOP {a}never 2');
    await cache('HELLO 3', 'CLIENT TRACKING ON', 'GET a');
    await watcher(command, 'WATCH {a}jobs');
    await cluster.advance('1s');
    const [before, at] = [node.process.node, cluster.now()];

    await cluster.reset();

    expect(node.process.node === before).toBe(how === 'rewound');
    expect(cluster.now() - at).toBeLessThan(10);
    expect(await cache('GET a')).toBe('>2 $10 invalidate _ _');
    await node.command('PUBLISH', 'news', 'hi');
    await node.command('RPUSH', '{a}jobs', 'job');
    await node.command('SET', 'a', 2);
    expect(await subscriber()).toBe('*3 $7 message $4 news $2 hi');
    expect(await worker('CLIENT GETNAME', 'WAIT 1 0')).toBe('*2 $7 {a}jobs $3 job $6 worker :1');
    expect(await cache()).toBe('>2 $10 invalidate *1 $1 a');
    expect(await watcher('MULTI', 'EXEC')).toBe('+OK *-1');
    expect(await late()).toBe('');
    await cluster.advance('1s');
    expect(await late()).toBe('*-1');
  });
});

it('reset() disconnects only the clients of ACL users that it deletes', async () => {
  const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
  const [guest, other] = [
    connectInMemory(cluster, cluster.nodes[0]),
    connectInMemory(cluster, cluster.nodes[0]),
  ];
  expect(await guest('ACL SETUSER guest on nopass +@all', 'AUTH guest x')).toBe('+OK +OK');
  await cluster.reset();
  expect([await guest(), await other('PING')]).toEqual(['closed', '+PONG']);
});

it('reset() keeps client sockets open when the cluster bus uses TCP', async () => {
  const cluster = await startWithManualClock({ masters: 2, replicas: 0, bus: 'tcp' });
  const socket = await openSocket(cluster.nodeForKey('a').port);
  socket.write('CONFIG RESETSTAT\r\n');
  await readFromSocket(socket, 5);
  await cluster.reset();
  socket.write('GET a\r\n');
  expect(await readFromSocket(socket, 5)).toBe('$-1\r\n');
});

it('reset() keeps the ids of nodes that were never formed into a cluster', async () => {
  const cluster = await startWithManualClock({ masters: 1, replicas: 0, formed: false });
  const [node] = cluster.nodes;
  const { id } = node;
  await node.command('CLUSTER', 'RESET', 'HARD');
  await cluster.reset();
  expect(node.id).toBe(id);
});

it('reset() leaves room for as many keys under maxmemory as a new cluster has', async () => {
  const cluster = await startWithManualClock({ config: { maxmemory: '2mb' } });
  const set = (key) =>
    cluster
      .nodeForKey(key)
      .command('SET', key, 'x'.repeat(10_000))
      .catch(() => null);
  const counts: number[] = [];
  for (let test = 0; test < 3; test++) {
    let count = 0;
    while ((await set(`{a}${count}`)) === 'OK') count++;
    counts.push(count);
    await cluster.reset();
  }
  expect(counts).toEqual([55, 55, 55]);
});

it('reset() restarts the idle time of a connected client', async () => {
  const cluster = await startWithManualClock({ masters: 1, replicas: 0, config: { timeout: 60 } });
  const client = connectInMemory(cluster, cluster.nodes[0]);
  await cluster.advance('50s');
  await cluster.reset();
  await cluster.advance('50s');
  expect(await client('PING')).toBe('+PONG');
});

it('after reset(), EVALSHA works only on an ioredis connection that had sent the script, until SCRIPT FLUSH', async () => {
  const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
  const [node] = cluster.nodes;
  const [ioredis, other] = [connectInMemory(cluster, node), connectInMemory(cluster, node)];
  const sha = await node.command('SCRIPT', 'LOAD', 'return 1');
  await ioredis('client setinfo lib-name ioredis', ['eval', 'return 1', '0']);
  await other('client setinfo lib-name go-redis', ['eval', 'return 1', '0']);
  await cluster.reset();
  expect(await other(`script exists ${sha}`, `evalsha ${sha} 0`)).toMatch(/^\*1 :0 -NOSCRIPT/);
  expect(await ioredis(`evalsha ${sha} 0`, 'script flush', `evalsha ${sha} 0`)).toMatch(/^:1 \+OK -NOSCRIPT/);
});
