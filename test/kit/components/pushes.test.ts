/** These tests cover push messages to clients, and connections that the cluster resets. */
import type { Socket } from 'node:net';
import { createClient } from 'redis';
import { afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  type Cluster,
  connectCluster,
  keyForNode,
  type PushMessage,
  shareCluster,
  startCluster,
  type TestNode,
} from '../../../src/index.js';
import {
  errorMatching,
  openSocket,
  readFromSocket,
  START_TIME,
  socketClosed,
  startWithManualClock,
} from './testkit.js';

let cluster: Cluster;
let node: TestNode;
let other: TestNode;

beforeAll(async () => {
  cluster = await startCluster({ masters: 3, replicas: 1, clock: 'manual', seed: 1, startTime: START_TIME });
  [node, other] = cluster.masters as [TestNode, TestNode];
  return () => cluster.stop();
});
afterEach(() => cluster.heal());

/** A connection that speaks RESP3 under that name. */
async function connect(name: string, to = node, asksForNotices = false): Promise<Socket> {
  const socket = await openSocket(to.port);
  const greeting = new Promise<void>((resolve) => {
    let text = '';
    const onData = (chunk: Buffer): void => {
      text += chunk.toString();
      if (!text.endsWith('+PONG\r\n')) return;
      socket.off('data', onData);
      resolve();
    };
    socket.on('data', onData);
  });
  const asking = asksForNotices ? 'CLIENT MAINT_NOTIFICATIONS ON moving-endpoint-type none\r\n' : '';
  socket.write(`HELLO 3 SETNAME ${name}\r\n${asking}PING\r\n`);
  await greeting;
  return socket;
}

describe('push()', () => {
  it('sends any RESP3 push message to the selected connections', async () => {
    const [one, two] = [await connect('one'), await connect('two', other)];
    const text =
      '>8\r\n$4\r\nnews\r\n$3\r\n\u00c3\u00a9!\r\n:7\r\n,1.5\r\n#t\r\n_\r\n*1\r\n$1\r\nk\r\n%1\r\n+a\r\n(1\r\n';
    const expected = text.replace('(1', ':1');
    const answer = readFromSocket(one, expected.length);
    const message: PushMessage = ['news', 'é!', 7, 1.5, true, null, ['k'], new Map([[{ status: 'a' }, 1n]])];
    expect(cluster.push(message, { client: { name: 'one' } })).toBe(1);
    expect(await answer).toBe(expected);
    expect(two.bytesRead).toBeGreaterThan(0);
    const answers = [readFromSocket(one, 12), readFromSocket(two, 12)];
    expect(cluster.push(['x!'])).toBe(2);
    expect(await Promise.all(answers)).toEqual(['>1\r\n$2\r\nx!\r\n', '>1\r\n$2\r\nx!\r\n']);
    const last = readFromSocket(two, 12);
    expect(other.push(['y!'])).toBe(1);
    expect(await last).toBe('>1\r\n$2\r\ny!\r\n');
  });

  it('sends maintenance notices in the format that clients expect', async () => {
    // The sequence numbers continue through the life of a cluster.
    const cluster = await startWithManualClock();
    const [node, other] = cluster.masters as [TestNode, TestNode];
    cluster.offerMaintenanceNotices();
    const socket = await connect('one', node, true);
    const bulk = (item: string): string => `$${item.length}\r\n${item}\r\n`;
    const [from, to] = [`127.0.0.1:${node.port}`, `127.0.0.1:${other.port}`];
    const forms: [PushMessage, string][] = [
      [{ notice: 'MOVING', to: other, sequence: 7 }, `>4\r\n${bulk('MOVING')}:7\r\n:15\r\n${bulk(to)}`],
      [{ notice: 'MOVING', within: '1m', sequence: 7 }, `>4\r\n${bulk('MOVING')}:7\r\n:60\r\n_\r\n`],
      [{ notice: 'MIGRATING', within: 5000 }, `>4\r\n${bulk('MIGRATING')}:1\r\n:5\r\n${bulk('1')}`],
      [{ notice: 'MIGRATED', shards: '3' }, `>3\r\n${bulk('MIGRATED')}:2\r\n${bulk('3')}`],
      [{ notice: 'FAILING_OVER' }, `>4\r\n${bulk('FAILING_OVER')}:3\r\n:15\r\n${bulk('1')}`],
      [{ notice: 'FAILED_OVER' }, `>3\r\n${bulk('FAILED_OVER')}:4\r\n${bulk('1')}`],
      [
        {
          notice: 'SMIGRATING',
          slots: [
            [0, 99],
            [200, 200],
          ],
        },
        `>3\r\n${bulk('SMIGRATING')}:5\r\n${bulk('0-99,200')}`,
      ],
      [
        { notice: 'SMIGRATED', moves: [{ from: node, to: other, slots: 42 }] },
        `>3\r\n${bulk('SMIGRATED')}:6\r\n*1\r\n*3\r\n${bulk(from)}${bulk(to)}${bulk('42')}`,
      ],
    ];
    for (const [message, text] of forms) {
      const answer = readFromSocket(socket, text.length);
      expect(cluster.push(message)).toBe(1);
      expect(await answer).toBe(text);
    }
  });

  it('reports when no matching client can receive a push', async () => {
    expect(cluster.push(['x'], { client: { name: 'nobody' } })).toBe(0);
    const old = await openSocket(node.port);
    const pong = readFromSocket(old, 7);
    old.write('PING\r\n');
    await pong;
    expect(() => node.push(['x'])).toThrow(
      expect.objectContaining(errorMatching('INVALID_ARGUMENT', 'RESP3')),
    );
    await connect('one');
    expect(() => node.push({ notice: 'MIGRATED' })).toThrow(
      expect.objectContaining(errorMatching('INVALID_ARGUMENT', 'offerMaintenanceNotices()')),
    );
  });

  it.each([
    [{ notice: 'MOVED' }, "notice must be 'MOVING'"],
    [{ notice: 'MOVING', too: 'a:1' }, 'did you mean to?'],
    [{ notice: 'MOVING', to: 'nowhere' }, "got 'nowhere'"],
    [{ notice: 'MOVING', within: 1500 }, 'whole seconds'],
    [{ notice: 'SMIGRATING', slots: [5, 10] }, 'slots[0] must be a pair'],
    [{ notice: 'SMIGRATING', slots: '5-16384' }, 'ranges such as'],
    [{ notice: 'SMIGRATED', moves: [] }, 'moves must be a non-empty array'],
    ['x', 'message must be an array'],
    [[], 'got an empty array'],
    [['x', () => 1], 'items must be strings'],
  ])('refuses %j', (message, words) => {
    expect(() => cluster.push(message as never)).toThrow(
      expect.objectContaining(errorMatching('INVALID_ARGUMENT', words)),
    );
  });

  it('node-redis asks for the notices, and follows MOVING to the other node', async () => {
    const offer = cluster.offerMaintenanceNotices();
    const client = createClient({ url: node.uri, RESP: 3, maintNotifications: 'enabled' });
    client.on('error', () => undefined);
    onTestFinished(() => client.destroy());
    await client.connect();
    expect(offer.hits).toBe(1);
    expect(node.push({ notice: 'MOVING', to: other })).toBe(1);
    await vi.waitFor(
      async () => expect(await client.sendCommand(['CLUSTER', 'MYID'])).toBe(other.id),
      15_000,
    );
  });

  it('node-redis cannot enable the notices by default, because CLIENT MAINT_NOTIFICATIONS is unknown, as in Redis', async () => {
    const client = createClient({
      url: node.uri,
      RESP: 3,
      maintNotifications: 'enabled',
      socket: { reconnectStrategy: false },
    });
    client.on('error', () => undefined);
    await expect(client.connect()).rejects.toThrow("unknown subcommand 'MAINT_NOTIFICATIONS'");
  });
});

describe('resetConnections()', () => {
  it('resets the selected idle and blocked connections, and lets the clients reconnect', async () => {
    const [idle, blocked, kept] = [await connect('a1'), await connect('a2'), await connect('b')];
    const waits = cluster.whenBlocked();
    blocked.write(`BLPOP ${keyForNode(node)} 0\r\n`);
    await waits;
    const errors: string[] = [];
    for (const socket of [idle, blocked])
      socket.on('error', ({ code }: NodeJS.ErrnoException) => errors.push(String(code)));
    expect(cluster.resetConnections({ client: { name: /^a/ } })).toBe(2);
    await Promise.all([socketClosed(idle), socketClosed(blocked)]);
    expect(errors).toEqual(['ECONNRESET', 'ECONNRESET']);
    expect(cluster.blockedClients).toEqual([]);
    const pong = readFromSocket(kept, 7);
    kept.write('PING\r\n');
    expect(await pong).toBe('+PONG\r\n');
    await connect('a1');
    expect(other.resetConnections()).toBe(0);
  });
});

describe('a shared cluster', () => {
  it('supports push() and resetConnections() too', async () => {
    const { address } = await shareCluster(cluster);
    const shared = await connectCluster(address);
    onTestFinished(() => shared.close());
    const offer = await shared.offerMaintenanceNotices();
    const socket = await connect('far', node, true);
    expect(await offer.hits).toBe(1);
    const text = `>4\r\n$6\r\nMOVING\r\n:9\r\n:15\r\n$15\r\n127.0.0.1:${other.port}\r\n`;
    const answer = readFromSocket(socket, text.length);
    const filter = { client: { name: 'far' } };
    expect(await shared.push({ notice: 'MOVING', to: shared.node(other.port), sequence: 9 }, filter)).toBe(1);
    expect(await answer).toBe(text);
    const next = readFromSocket(socket, 11);
    expect(await shared.node(node.port).push(['x'], filter)).toBe(1);
    expect(await next).toBe('>1\r\n$1\r\nx\r\n');
    expect(await shared.resetConnections(filter)).toBe(1);
    await socketClosed(socket);
    expect(await shared.node(node.port).resetConnections(filter)).toBe(0);
  });
});
