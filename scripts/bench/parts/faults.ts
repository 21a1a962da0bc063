/** How the CPU time of each kind of fault grows with ten times the commands, connections or messages that it applies to. */
import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { type Cluster, type Server, startCluster, startServer, type TestNode } from '../../../src/index.js';
import { costOf, median } from '../measure.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const SIZE = 2000;
const MAX_GROWTH = 12;
const LINE_FEED = 10;

type Injected = Parameters<Server['inject']>[0];
type Work<Handle> = (handle: Handle, size: number) => Promise<unknown>;

const ON_SERVER: Record<string, Work<Server>> = {
  'inject({ error })': pipelineUnder({ error: 'LOADING' }),
  'inject({ delay }) of replies': pipelineUnder({ delay: 1 }),
  'inject({ delay }) of replies, by up to 1 s': pipelineUnder({ delay: { min: 1, max: 1000 } }),
  'inject({ delay }) of commands': pipelineUnder({ delay: 1, at: 'command' }),
  'inject({ delay }) on a quarter as many connections': async (server, size) => {
    const fault = server.inject({ delay: { min: 1, max: 1000 } });
    const answered = Promise.all(Array.from({ length: size / 4 }, () => ping(server.connect(), 1)));
    await fault.whenHit(size / 4);
    await Promise.all([server.advance('1s'), answered]);
  },
  'inject({ hold }), released one by one': async (server, size) => {
    const fault = server.inject({ hold: 'reply' });
    const answered = ping(server.connect(), size);
    await fault.whenHit(size);
    for (const held of fault.held) held.release();
    await answered;
  },
  'inject({ reset }) on a quarter as many connections': async (server, size) => {
    const fault = server.inject({ reset: 'reply' });
    for (let left = size / 4; left > 0; left--) server.connect().on('error', ignore).write('PING\r\n');
    await fault.whenHit(size / 4);
  },
  'blackhole()': (server, size) => pingsBehind(server, size, () => server.primary.blackhole()),
  'pause()': (server, size) =>
    pingsBehind(server, size, () => {
      server.primary.pause();
      return { dispose: () => server.primary.resume() };
    }),
  'lag()': writesUnder((_, replica) => replica.lag({ min: 1, max: 2000 })),
  'pauseReplication()': writesUnder((_, replica) => replica.pauseReplication()),
  'partition()': writesUnder((server, replica) => server.isolate(replica)),
  'a crash with lag(), and lostWrites() of moved jobs': async (server, size) => {
    server.replicas[0]?.lag('2s');
    for (let job = 0; job < size / 2; job++) {
      await server.primary.command('LPUSH', 'waiting', job);
      await server.primary.command('LMOVE', 'waiting', 'active', 'RIGHT', 'LEFT');
    }
    await server.failover({ mode: 'crash' });
    if (server.lostWrites().length !== size) throw new Error('not all writes are listed');
  },
};

const ON_CLUSTER: Record<string, Work<Cluster>> = {
  'delayMessages()': async (cluster, size) => {
    cluster.delayMessages({ min: 1, max: 100 });
    await publish(cluster, size);
    await cluster.advance(100);
  },
  'dropMessages()': async (cluster, size) => {
    cluster.dropMessages({ type: 'PUBLISH', probability: 0.5 });
    await publish(cluster, size);
  },
  'holdMessages(), delivered and dropped one by one': async (cluster, size) => {
    const fault = cluster.holdMessages({ type: 'PUBLISH' });
    await publish(cluster, size);
    for (const [index, message] of fault.held.entries()) message[index % 2 === 0 ? 'deliver' : 'drop']();
  },
};

export async function benchFaults({ quick }: Settings): Promise<Row[]> {
  const rounds = quick ? 3 : 7;
  const rows: Row[] = [];
  for (const [what, work] of Object.entries(ON_SERVER))
    rows.push(await growth(what, rounds, () => startServer({ clock: 'manual', replicas: 1 }), work));
  for (const [what, work] of Object.entries(ON_CLUSTER))
    rows.push(await growth(what, rounds, () => startCluster(3, 0, { clock: 'manual' }), work));
  return rows;
}

/** The small size runs ten times per round, so that both sizes meet as many garbage collections. */
async function growth<Handle extends Server | Cluster>(
  what: string,
  rounds: number,
  start: () => Promise<Handle>,
  work: Work<Handle>,
): Promise<Row> {
  const measure = async (size: number): Promise<number> => {
    await using handle = await start();
    return (await costOf(() => work(handle, size))).cpuMs;
  };
  const [small, large]: [number[], number[]] = [[], []];
  // The first round warms the code up.
  for (let round = 0; round <= rounds; round++) {
    let sum = 0;
    for (let left = 10; left > 0; left--) sum += await measure(SIZE);
    small.push(sum / 10);
    large.push(await measure(10 * SIZE));
  }
  const [smallMs, largeMs] = [median(small.slice(1)), median(large.slice(1))];
  return {
    what: `${what}, size ${10 * SIZE}`,
    ours: `cpu ${ms(largeMs)}`,
    real: `a tenth as many: ${ms(smallMs)}`,
    ratio: times(largeMs / smallMs) + (largeMs > MAX_GROWTH * smallMs ? ` (above ${MAX_GROWTH})` : ''),
    value: largeMs,
  };
}

function ignore(): void {
  // The reset is what is measured.
}

/** Sends PINGs as one pipeline. Resolves with the last reply. */
function ping(client: Duplex, count: number): Promise<void> {
  client.write('PING\r\n'.repeat(count));
  return replies(client, count);
}

function replies(client: Duplex, count: number): Promise<void> {
  let left = count;
  return new Promise((resolve) => {
    client.on('data', (chunk: Buffer) => {
      for (const byte of chunk) if (byte === LINE_FEED) left--;
      if (left === 0) resolve();
    });
  });
}

function pipelineUnder(fault: Injected): Work<Server> {
  return async (server, size) => {
    const active = server.inject(fault);
    const answered = ping(server.connect(), size);
    await active.whenHit();
    await Promise.all([server.advance(size + 1000), answered]);
  };
}

/** Each PING is a packet of its own. */
async function pingsBehind(server: Server, size: number, begin: () => { dispose(): void }): Promise<void> {
  const client = server.connect();
  await once(client, 'connect');
  const fault = begin();
  for (let left = size; left > 0; left--) client.write('PING\r\n');
  fault.dispose();
  await replies(client, size);
}

function writesUnder(begin: (server: Server, replica: TestNode) => Disposable): Work<Server> {
  return async (server, size) => {
    const fault = begin(server, server.replicas[0] as TestNode);
    for (let count = 0; count < size; count++) await server.primary.command('SET', 'key', count);
    await server.advance('2s');
    fault[Symbol.dispose]();
    await server.waitFor('in-sync');
  };
}

async function publish(cluster: Cluster, size: number): Promise<void> {
  const node = cluster.nodeForSlot(0);
  // Each message goes to the two other nodes, so half as many are sent.
  for (let count = 0; count < size / 2; count++) await node.command('PUBLISH', 'news', count);
}
