/** States in which a cluster can be idle, and how to compare its nodes afterwards. */
import { expect, onTestFinished } from 'vitest';
import { type Cluster, keyForSlot, type TestNode } from '../../../src/index.js';

const key = keyForSlot(0);

export async function fieldsOf(node: TestNode, ...command: string[]): Promise<Map<string, string>> {
  const text = String(await node.command(command[0]!, ...command.slice(1)));
  return new Map(
    [...text.matchAll(/^([^#:\r\n]+):(.*)\r$/gm)].map(([, name = '', value = '']) => [name, value]),
  );
}

/** These fields count heartbeats. The replies to many simultaneous pings also fill the reply buffers. */
const COUNTS = /messages|eventloop|total_(commands|reads|writes|net)|reply_buffer/;

export async function comparableStateOf(node: TestNode): Promise<object> {
  const infos = [await fieldsOf(node, 'CLUSTER', 'INFO'), await fieldsOf(node, 'INFO')];
  const fields = infos.flatMap((info) => [...info].filter(([name]) => !COUNTS.test(name)));
  const nodes = String(await node.command('CLUSTER', 'NODES'))
    .trimEnd()
    .split('\n')
    // This removes the times at which pings were sent and answered.
    .map((line) => line.replace(/ \d+ \d+ (?=\d+ connected)/, ' '));
  return { fields, nodes };
}

/** These are the events and lasting faults after which, or during which, a cluster is left idle. */
export const DISTURBANCES: readonly (readonly [string, (cluster: Cluster) => unknown])[] = [
  ['after a failover', (cluster) => cluster.failover(cluster.masters[0]!)],
  ['after a crash', (cluster) => cluster.failover(cluster.masters[0]!, { mode: 'crash' })],
  ['while a replica is dead', (cluster) => cluster.replicas[0]?.kill()],
  ['while a replica is paused', (cluster) => cluster.replicas[0]?.pause()],
  ['while a paused master has been replaced', (cluster) => cluster.masters[0]?.pause()],
  ['while a master is cut off', (cluster) => cluster.isolate(cluster.masters[0]!)],
  ['while a master without replicas is dead', killShard],
  ['while most masters are gone', killMajority],
  ['after a node left', (cluster) => cluster.removeNode(cluster.replicas[0]!)],
  ['under faults that touch no heartbeat', addUnrelatedFaults],
  ['while clients are only waiting', addWaitingClients],
  ['after faults that have used up their hits', addSpentFaults],
  ['while a replica lags', (cluster) => cluster.replicas[0]?.lag('2s')],
  ['while messages between nodes are delayed', (cluster) => cluster.delayMessages(5)],
  ['while key after key expires', addExpiringKeys],
];

async function killShard(cluster: Cluster): Promise<void> {
  const [master] = cluster.masters as [TestNode];
  for (const node of [...master.replicas, master]) await node.kill();
}

async function killMajority(cluster: Cluster): Promise<void> {
  for (const node of cluster.masters.slice(1)) await node.kill();
}

function addUnrelatedFaults(cluster: Cluster): void {
  cluster.dropMessages({ type: 'FAIL', probability: 0.5 });
  cluster.delayMessages('1s', { type: 'FAILOVER_AUTH_REQUEST' });
  expect(cluster.inject({ error: 'LOADING' }, { command: 'MGET' }).hits).toBe(0);
  cluster.record({ messages: { type: 'UPDATE' } });
}

async function addExpiringKeys(cluster: Cluster): Promise<void> {
  for (let slot = 0; slot < 600; slot++)
    await cluster.nodeForSlot(slot).command('SET', keyForSlot(slot), 'value', 'EX', 600 + slot);
}

function addSpentFaults(cluster: Cluster): void {
  cluster.dropMessages({ type: 'PING', times: 3 });
  cluster.delayMessages('1s', { type: 'PONG', after: 2, times: 1 });
  cluster.dropMessages({ type: 'PING', probability: 0 });
}

async function addWaitingClients(cluster: Cluster): Promise<void> {
  const node = cluster.nodeForSlot(0);
  for (const command of [`BLPOP ${key} 0`, 'SUBSCRIBE news', 'WAIT 5 0', 'PING']) {
    const client = cluster.connect(node);
    onTestFinished(() => void client.destroy());
    client.write(`SET {${key}}1 value\r\n${command}\r\n`);
  }
  await cluster.advance(0);
}
