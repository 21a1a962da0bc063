/** Real clients that live as long as a test file, and the steps that tests take with them. */
import { Cluster as IoCluster, Redis } from 'ioredis';
import { createClient, createCluster, createSentinel, defineScript } from 'redis';
import { keyForNode, startCluster, startSentinel, startServer } from '../../src/index.js';

const START_TIME = Date.UTC(2030, 0, 1);
const BUMP = "return redis.call('INCRBY', KEYS[1], 2)";
const ignore = () => undefined;

const TOPOLOGIES = {
  cluster: {
    start: (options) => startCluster({ ...options, masters: 2 }),
    ioredis: ({ seeds }) => new IoCluster(seeds),
    // By default, node-redis waits five real seconds for each node that a reset has removed.
    nodeRedis: ({ nodes }, more) =>
      createCluster({
        rootNodes: [{ url: nodes[0].uri }],
        topologyRefreshOnReconnectionAttemptStrategy: 50,
        ...more,
      }),
  },
  standalone: {
    start: (options) => startServer(options),
    ioredis: ({ url }) => new Redis(url, { retryStrategy: () => 1 }),
    nodeRedis: ({ url }, more) => createClient({ url, socket: { reconnectStrategy: 1 }, ...more }),
  },
  sentinel: {
    start: (options) => startSentinel(options),
    ioredis: ({ name, sentinels }) =>
      new Redis({
        name,
        sentinels,
        retryStrategy: () => 1,
        sentinelRetryStrategy: () => 1,
        maxRetriesPerRequest: null,
      }),
    nodeRedis: ({ name, sentinels }, more) => createSentinel({ name, sentinelRootNodes: sentinels, ...more }),
  },
};

export function startNodes({ topology, replicas, version, engine }) {
  const options = engine
    ? { replicas, engine }
    : { replicas, version, clock: 'manual', seed: 1, startTime: START_TIME };
  return TOPOLOGIES[topology].start(options);
}

export async function openFile(setup) {
  const handle = await startNodes(setup);
  const file = await openClients(handle);
  return {
    ...file,
    async [Symbol.asyncDispose]() {
      await file[Symbol.asyncDispose]();
      await handle.stop();
    },
  };
}

export async function openClients(handle) {
  const kind = TOPOLOGIES[handle.kit.topology.kind];
  const ioredis = () => kind.ioredis(handle).on('error', ignore);
  const nodeRedis = (more = {}) => kind.nodeRedis(handle, more).on('error', ignore).connect();
  const bump = defineScript({
    SCRIPT: BUMP,
    NUMBER_OF_KEYS: 1,
    parseCommand: (parser, key) => parser.pushKey(key),
    transformReply: (reply) => reply,
  });

  const [io, ioSubscriber, ioWorker] = [ioredis(), ioredis(), ioredis()];
  const nr = await nodeRedis({ RESP: 3, clientSideCache: {}, scripts: { bump } });
  const [nrSubscriber, nrWorker] = [await nodeRedis(), await nodeRedis()];
  io.defineCommand('bump', { numberOfKeys: 1, lua: BUMP });
  const received: string[] = [];
  await ioSubscriber
    .on('message', (_channel, text) => received.push(`ioredis got ${text}`))
    .subscribe('news');
  await nrSubscriber.subscribe('news', (text) => received.push(`node-redis got ${text}`));
  let isOpen = true;
  const work = async (name, pop) => {
    while (isOpen) {
      const job = await pop().catch(() => new Promise((resolve) => setImmediate(resolve)));
      if (job) received.push(`${name} took ${JSON.stringify(job)}`);
    }
  };
  void work('ioredis', () => ioWorker.blpop('jobs:io', 0));
  void work('node-redis', () => nrWorker.blPop('jobs:nr', 0));

  return {
    handle,
    io,
    ioSubscriber,
    nr,
    received,
    /** Returns at once unless reset() had to close connections. */
    async untilConnected() {
      await Promise.all([io.exists('a'), io.exists('b'), nr.del('none')]);
      await handle.when(() => handle.blockedClients.length === 2, { timeout: '20s' });
      const subscribers = async () => {
        const replies = await Promise.all(
          handle.nodes.map((node) => node.command('PUBSUB', 'NUMSUB', 'news')),
        );
        return replies.reduce((sum, [, count]) => sum + count, 0);
      };
      await handle.when(async () => (await subscribers()) === 2, { timeout: '20s' });
    },
    async [Symbol.asyncDispose]() {
      isOpen = false;
      for (const client of [io, ioSubscriber, ioWorker]) client.disconnect();
      await Promise.all([nr, nrSubscriber, nrWorker].map((client) => client.destroy()));
    },
  };
}

/** Steps of either test. What they return is what the test sees. */
export const STEPS = {
  'ioredis INCR': ({ io }, key) => io.incr(key),
  'ioredis script': ({ io }, key) => io.bump(key),
  'ioredis script in a transaction': ({ io }, key) => io.multi().bump(key).exec(),
  'ioredis script in a pipeline': ({ io }, key) => io.pipeline().bump(key).bump(key).exec(),
  'node-redis INCR': ({ nr }, key) => nr.incr(key),
  'node-redis script': ({ nr }, key) => nr.bump(key),
  'node-redis cached GET': ({ nr }, key) => nr.get(key),
  'absolute deadline': async ({ io }, key) => [
    await io.set(key, 5, 'PXAT', START_TIME + 600_000),
    await io.pttl(key),
  ],
  'stream id': ({ io }, key) => io.xadd(`${key}:stream`, '*', 'field', 1),
  'random member': async ({ io }, key) => [
    await io.sadd(`${key}:set`, ...'abcdefgh'),
    await io.spop(`${key}:set`),
  ],
  publish: ({ io }, key) => io.publish('news', key).then(ignore),
  'push jobs': async ({ io, nr }, key) => [await io.rpush('jobs:nr', key), await nr.rPush('jobs:io', key)],
  'blocking read that times out': async ({ io, handle }, key) => {
    const reply = io.blpop(`${key}:empty`, 1);
    await handle.whenBlocked(`${key}:empty`);
    await handle.advance('1100ms');
    return await reply;
  },
  'large value': async ({ io }, key) => [
    await io.set(`${key}:large`, 'x'.repeat(100_000)),
    await io.del(`${key}:large`),
  ],
  // Without the clients' buffers: a cluster client opens some of its connections to random nodes.
  'used memory': async ({ handle }) => {
    const info = await Promise.all(handle.masters.map((node) => node.command('INFO', 'memory')));
    const field = (text, name) => Number(new RegExp(`${name}:(\\d+)`).exec(text)[1]);
    return info.map((text) =>
      Math.floor((field(text, 'used_memory') - field(text, 'mem_clients_normal')) / 100_000),
    );
  },
  advance: ({ handle }) => handle.advance('30m'),
};

const underFault = (fault, client) => async (file, key) => {
  const injected = file.handle.inject(fault, { command: 'INCR' });
  for (let count = 0; count < 2; count++) file[client].incr(key).catch(ignore);
  await injected.whenHit();
};

/** How a first test ends, without cleaning up. */
export const TEST_ENDINGS = {
  nothing: ignore,
  'ioredis with a stalled reply': underFault({ stall: 'reply' }, 'io'),
  'ioredis with a stalled command': underFault({ stall: 'command' }, 'io'),
  'node-redis with half a reply': underFault({ truncate: 2, ending: 'stall' }, 'nr'),
  'node-redis with a held command': underFault({ hold: 'command' }, 'nr'),
  'ioredis with a delayed reply': underFault({ delay: '1h' }, 'io'),
  'a fault that waits for the reply to a worker': async ({ handle, io }) => {
    const fault = handle.inject({ stall: 'reply' }, { command: 'BLPOP' });
    await io.rpush('jobs:nr', 'last');
    await fault.whenHit();
  },
  'a network partition': ({ handle, io }, key) => {
    for (const node of handle.nodes) node.blackhole();
    io.incr(key).catch(ignore);
    return handle.advance(0);
  },
  'a paused node': ({ handle, io }, key) => {
    for (const node of handle.nodes) node.pause();
    io.incr(key).catch(ignore);
  },
  'CLIENT PAUSE': async ({ handle, nr }, key) => {
    for (const node of handle.nodes) await node.command('CLIENT', 'PAUSE', 100_000, 'WRITE');
    nr.incr(key).catch(ignore);
  },
};

/** Endings after which reset() closes connections. */
const CLOSING_ENDINGS = {
  'a restart': ({ handle }) => handle.primary.restart(),
  'a dead node': ({ handle }) => handle.primary.kill(),
  'connections that are never answered': async ({ handle }) => {
    const fault = handle.primary.refuseConnections({ how: 'stall' });
    const count = handle.resetConnections();
    await handle.when(() => fault.hits >= count, { timeout: '20s' });
  },
};

/** For a Sentinel group with a replica. reset() closes connections after these too. */
export const SENTINEL_ENDINGS = {
  'a dead Sentinel': ({ handle }) => handle.sentinels[0].kill(),
  'a manual failover': ({ handle }) => handle.failover(),
  'a crash and an election': ({ handle }) => handle.failover({ mode: 'crash' }),
};

/** As a busy client does: uses every master, and reloads the slot map. It then knows replicas to which it has never connected. */
async function learnCluster({ handle, io, ioSubscriber, nr }) {
  const reload = () =>
    Promise.all(
      [io, ioSubscriber].map((client) => new Promise((resolve) => client.refreshSlotsCache(resolve))),
    );
  await reload();
  // node-redis rejects a command for a node that its reload has just dropped.
  for (const master of handle.masters.filter(({ slots }) => slots.length > 0))
    await Promise.all([io.exists(keyForNode(master)), nr.exists(keyForNode(master)).catch(ignore)]);
  await reload();
}

const followedByClients = (change) => async (file) => {
  await learnCluster(file);
  await change(file.handle, () => learnCluster(file));
  await file.handle.waitFor('ok');
  await learnCluster(file);
};

async function addShard(handle) {
  const master = await handle.addNode();
  await handle.addNode({ replicaOf: master });
  await handle.waitFor('ok');
  await handle.migrateSlot({ slot: 0, to: master });
}

/** For a cluster with replicas. The clients know the changed cluster, and reset() closes their connections. */
export const TOPOLOGY_ENDINGS = {
  'an added shard': followedByClients(addShard),
  'an added replica': followedByClients((handle) => handle.addNode({ replicaOf: handle.masters[0] })),
  'a replica at a new address': followedByClients((handle) => handle.changeAddress(handle.replicas[0])),
  'a rolling replacement': followedByClients((handle, onStep) => handle.rollingReplace({ onStep })),
  'an added shard, and then closed connections': async (file) => {
    await followedByClients(addShard)(file);
    file.handle.resetConnections();
  },
};

export const ALL_ENDINGS = { ...TEST_ENDINGS, ...CLOSING_ENDINGS };

/** @returns what the test sees, step by step. */
export async function runSteps(file, steps) {
  const seen: unknown[] = [];
  file.received.length = 0;
  for (const [name, key] of steps) {
    const result = await STEPS[name](file, key).catch((error) => error.message);
    await file.handle.advance(0);
    seen.push([name, result, file.received.splice(0).sort()]);
  }
  return seen;
}

export async function repliesWhenAlone(setup, second) {
  await using file = await openFile(setup);
  await file.untilConnected();
  return await runSteps(file, second);
}

export async function repliesAfterOtherTest(file, first, ending, second) {
  await file.untilConnected();
  await runSteps(file, first);
  await { ...ALL_ENDINGS, ...SENTINEL_ENDINGS, ...TOPOLOGY_ENDINGS }[ending](file, 'a');
  // As the hooks do, make the clients reload the slot maps that the reset has outdated.
  await file.handle.reset({ rewind: true, waitForClients: ending in TOPOLOGY_ENDINGS });
  // No pause here, unless clients have to reconnect: when reset() resolves, the next test may begin.
  if (!(ending in TEST_ENDINGS)) await file.untilConnected();
  return await runSteps(file, second);
}
