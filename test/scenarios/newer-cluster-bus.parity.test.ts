// Differences between the cluster state machines of the releases. Scripted peers talk to a built-in node and to a real
// server of the same release.
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { keyForSlot, type RedisVersion, startCluster } from '../../src/index.js';
import type { BusMessage } from '../../src/server/cluster/bus/message.js';
import { NodeFlag } from '../../src/server/cluster/membership/node-flags.js';
import { SlotBitmap, type SlotSet } from '../../src/server/cluster/slots/slot-bitmap.js';
import { inValkey } from '../../src/server/releases/since.js';
import { ManualPeer } from '../server/io/manual-peer.js';
import { needs } from '../support/needs.js';
import { everyServer } from '../support/newer-servers.js';
import { RealConnection, startRealRedis } from '../support/real-redis.js';

const HOST = '127.0.0.1';
const CONFIG = { 'cluster-node-timeout': '60000', 'cluster-ping-interval': '100' };
const PATIENT = { timeout: 10_000, interval: 20 };

interface Subject {
  readonly port: number;
  readonly version: RedisVersion;
}

function slotsOf(first: number, last: number): SlotSet {
  const slots = new SlotBitmap();
  slots.addRange(first, last);
  return slots.snapshot();
}

async function clientOf({ port }: Subject): Promise<RealConnection> {
  const client = await RealConnection.open(port);
  onTestFinished(() => client.close());
  return client;
}

/** A master that the subject has met, and that can send it any message. */
async function masterBeside(subject: Subject, digit: string, configEpoch: number, slots: SlotSet) {
  const peer = await ManualPeer.listen(digit, subject.version);
  onTestFinished(() => peer.close());
  // The peer announces the subject's own port, so an attempt to replicate from it only reaches the subject itself.
  peer.header = { ...peer.header, currentEpoch: configEpoch, configEpoch, slots, port: subject.port };
  const client = await clientOf(subject);
  await client.command('CLUSTER', 'MEET', HOST, subject.port, peer.busPort);
  const line = async (): Promise<string> =>
    new RegExp(`^${peer.id} .*`, 'm').exec(String(await client.command('CLUSTER', 'NODES')))?.[0] ?? '';
  await expect.poll(line, PATIENT).toMatch(/master .* connected \d/);
  const socket = connect({ host: HOST, port: subject.port + 10_000, noDelay: true });
  peer.use(socket);
  await once(socket, 'connect');
  const send = (message: Partial<BusMessage> & Pick<BusMessage, 'type'>): void => peer.send(socket, message);
  return { id: peer.id, peer, line, send };
}

/**
 * A master that has become a replica in another shard sends a message other than a heartbeat.
 * @returns the epoch that its old slots have afterwards.
 */
async function borrowedEpoch(subject: Subject): Promise<string | undefined> {
  const former = await masterBeside(subject, 'e', 5, slotsOf(0, 99));
  const other = await masterBeside(subject, 'f', 9, slotsOf(100, 199));
  const { configEpoch, slots } = other.peer.header;
  const answered = former.peer.next(({ type }) => type === 'pong');
  former.send({
    type: 'update',
    ...{ replicaOf: other.id, flags: NodeFlag.REPLICA, currentEpoch: configEpoch, configEpoch, slots },
    ...{ subject: other.id, subjectConfigEpoch: configEpoch, subjectSlots: slots },
  });
  former.send({ type: 'ping' });
  await answered;
  return / master - \d+ \d+ (\d+) connected 0-99$/.exec(await former.line())?.[1];
}

/** @returns the shard channels that a replica has left when it follows another master. */
async function channelsAfterMove(subject: Subject): Promise<unknown> {
  const one = await masterBeside(subject, 'e', 5, slotsOf(0, 99));
  const other = await masterBeside(subject, 'f', 9, slotsOf(100, 16_383));
  const [client, subscriber] = [await clientOf(subject), await clientOf(subject)];
  await client.command('CLUSTER', 'REPLICATE', one.id);
  await subscriber.command('SSUBSCRIBE', keyForSlot(7));
  await client.command('CLUSTER', 'REPLICATE', other.id);
  return await client.command('PUBSUB', 'SHARDCHANNELS');
}

for (const server of everyServer()) {
  describe(`a built-in node compared with ${server.name} on the cluster bus`, needs(server), () =>
    compareWith(server.path),
  );
}

function compareWith(path: string): void {
  async function both<T>(
    story: (subject: Subject) => Promise<T>,
  ): Promise<{ seen: T; version: RedisVersion }> {
    await using real = await startRealRedis({ path, args: ['--cluster-enabled', 'yes'] });
    const version = real.ours;
    await using cluster = await startCluster({ masters: 1, replicas: 0, formed: false, version });
    const [theirs, ours] = await Promise.all(
      [real.port, cluster.nodes[0]?.port ?? 0].map(async (port) => {
        const client = await clientOf({ port, version });
        // 7.0 has no interval to set, and pings once a second.
        for (const setting of Object.entries(CONFIG)) await client.raw('CONFIG', 'SET', ...setting);
        return await story({ port, version });
      }),
    );
    expect(ours).toEqual(theirs);
    return { seen: theirs as T, version };
  }

  it("Redis, unlike Valkey, applies the epoch in a demoted master's message to that node's old slots", async () => {
    const { seen, version } = await both(borrowedEpoch);
    expect(seen).toBe(inValkey(version) ? '5' : '9');
  });

  it('in newer releases, a replica that changes its master ends its shard subscriptions', async () => {
    const { seen, version } = await both(channelsAfterMove);
    expect(seen).toEqual(['7.0', '7.2'].includes(version) ? [keyForSlot(7)] : []);
  });
}
