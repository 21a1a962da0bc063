// @ts-nocheck: it runs in a project that has the installed package.
// Ordinary uses of Testcontainers and Compose, which run unchanged on Docker and under `run`. Testcontainers is installed in the
// folder LIBRARIES. The services of a Compose file are running already, at the ports in PORT_1, PORT_2 and so on.
const { once } = require('node:events');
const { createRequire } = require('node:module');
const { Cluster, Redis } = require('ioredis');
const { connect, main, sleep } = require('./support.cjs');

const library = createRequire(`${process.env.LIBRARIES}/`);
const { IMAGE, OTHER_IMAGE } = process.env;
const started = [];

const generic = (image = IMAGE, port = 6379) =>
  new (library('testcontainers').GenericContainer)(image).withExposedPorts(port);
const addressOf = (container) => `${container.getHost()}:${container.getFirstMappedPort()}`;
const clientOf = (container) => connect(`redis://${addressOf(container)}`);
const published = (number) => ({ host: '127.0.0.1', port: Number(process.env[`PORT_${number}`]) });
const messageOf = (promise) =>
  promise.then(
    () => 'no error',
    ({ message }) => message,
  );

async function start(builder) {
  started.push(await builder.start());
  return started.at(-1);
}

async function until(holds) {
  while (!(await holds().catch(() => false))) await sleep(100);
}

const scenarios = {
  async password() {
    const { RedisContainer } = library('@testcontainers/redis');
    const container = await start(new RedisContainer(IMAGE).withPassword('secret'));
    await connect(container.getConnectionUrl()).set('cart', 'book');
    const { output } = await container.exec('redis-cli --no-auth-warning -a secret get cart');
    return [output, await messageOf(clientOf(container).get('cart'))];
  },

  async configuration() {
    const container = await start(
      generic()
        .withCopyContentToContainer([{ content: 'maxmemory 8mb\ndatabases 2\n', target: '/etc/redis.conf' }])
        .withCommand(['redis-server', '/etc/redis.conf', '--maxmemory-policy', 'allkeys-lru']),
    );
    const redis = clientOf(container);
    const values = [];
    for (const name of ['maxmemory', 'maxmemory-policy', 'dir', 'port', 'protected-mode'])
      values.push((await redis.config('GET', name))[1]);
    const { exitCode } = await container.exec('redis-cli -e nope');
    return [...values, await messageOf(redis.select(2)), exitCode];
  },

  async waits() {
    const { Wait } = library('testcontainers');
    const check = { test: ['CMD-SHELL', 'redis-cli ping | grep PONG'], interval: 200, retries: 10 };
    const healthy = () => generic().withHealthCheck(check).withWaitStrategy(Wait.forHealthCheck());
    const logging = () => generic().withWaitStrategy(Wait.forLogMessage('Ready to accept connections'));
    const builders = [
      logging(),
      healthy(),
      generic().withWaitStrategy(Wait.forSuccessfulCommand('redis-cli ping')),
      logging().withCommand(['--nope', '1']),
      healthy().withCommand(['--requirepass', 'secret']),
    ];
    const results = [];
    for (const builder of builders) results.push(await messageOf(start(builder)));
    return results;
  },

  async restart() {
    const container = await start(generic().withCommand(['--appendonly', 'yes', '--appendfsync', 'always']));
    const before = clientOf(container);
    await before.set('cart', 'book');
    const script = await before.script('LOAD', 'return 1');
    await container.restart();
    const after = clientOf(container);
    return [await after.get('cart'), await after.script('EXISTS', script), await messageOf(before.ping())];
  },

  async stop() {
    const containers = [await start(generic()), await start(generic())];
    const [first, second] = containers.map(clientOf);
    await first.set('cart', 'book');
    const blocked = messageOf(first.blpop('jobs', 0));
    await containers[0].stop();
    const [{ code }] = await once(clientOf(containers[0]), 'error');
    return [await blocked, code, await second.get('cart')];
  },

  async pause() {
    const container = await start(generic());
    const { container: containers } = await library('testcontainers').getContainerRuntimeClient();
    const redis = clientOf(container);
    await redis.ping();
    await containers.getById(container.getId()).pause();
    const reply = redis.ping();
    const early = await Promise.race([reply, sleep(300, 'no reply')]);
    await containers.getById(container.getId()).unpause();
    return [early, await reply];
  },

  async replica() {
    const primary = await start(generic().withCommand(['--repl-diskless-sync-delay', '0']));
    const replica = clientOf(await start(generic()));
    await clientOf(primary).set('cart', 'book');
    await replica.replicaof(primary.getIpAddress('bridge'), 6379);
    await until(async () => (await replica.info('replication')).includes('master_link_status:up'));
    return [await replica.get('cart'), await messageOf(replica.del('cart'))];
  },

  async besideOther() {
    const web = await start(
      generic(OTHER_IMAGE, 8080)
        .withCopyContentToContainer([{ content: 'book', target: '/tmp/cart' }])
        .withCommand(['httpd', '-f', '-p', '8080', '-h', '/tmp']),
    );
    const container = await start(generic().withCommand(['--notify-keyspace-events', 'Ex']));
    const [redis, subscriber] = [clientOf(container), clientOf(container)];
    await subscriber.subscribe('__keyevent@0__:expired');
    const expired = once(subscriber, 'message');
    const page = await (await fetch(`http://${addressOf(web)}/cart`)).text();
    await redis.set(page, 'cached', 'PX', 300);
    return [(await expired)[1], await redis.dbsize(), (await web.exec('cat /tmp/cart')).output];
  },

  async composeReplica() {
    const [primary, replica] = [1, 2].map((one) => new Redis({ ...published(one), password: 'secret' }));
    await primary.set('cart', 'book');
    await until(async () => (await replica.exists('cart')) === 1);
    return [
      await replica.get('cart'),
      await messageOf(replica.del('cart')),
      (await primary.config('GET', 'maxmemory'))[1],
      await messageOf(connect(`redis://127.0.0.1:${published(1).port}`).get('cart')),
    ];
  },

  async composeCluster() {
    const numbers = [1, 2, 3, 4, 5, 6];
    const nodes = numbers.map((one) => new Redis(published(one)).on('error', () => undefined));
    for (const node of nodes)
      await until(async () => (await node.cluster('INFO')).includes('cluster_state:ok'));
    const natMap = Object.fromEntries(numbers.map((one) => [`node-${one}:6379`, published(one)]));
    const cluster = new Cluster([published(1)], { natMap });
    for (let key = 0; key < 30; key++) await cluster.set(`key:${key}`, key);
    const slots = (await nodes[0].cluster('SLOTS')).sort(([one], [other]) => one - other);
    return {
      ranges: slots.map(([first, last]) => [first, last]),
      keys: await Promise.all(nodes.slice(0, 3).map((node) => node.dbsize())),
      error: await messageOf(cluster.mget('key:1', 'key:2')),
      announcesNames: slots.every(([, , [host]]) => host.startsWith('node-')),
    };
  },

  async composeSentinels() {
    const sentinels = [3, 4, 5].map(published);
    const natMap = { 'primary:6379': published(1), 'replica:6379': published(2) };
    const options = { sentinels, name: 'shop', natMap, updateSentinels: false, failoverDetector: true };
    const redis = new Redis(options).on('error', () => undefined);
    const [sentinel, replica] = [new Redis(sentinels[0]), new Redis(published(2))];
    await redis.set('cart', 'book');
    await until(async () => (await replica.exists('cart')) === 1);
    await until(async () => (await sentinel.call('SENTINEL', 'CKQUORUM', 'shop')).startsWith('OK 3'));
    // A Sentinel refuses this until it has seen that the replica is linked.
    await until(() => sentinel.call('SENTINEL', 'FAILOVER', 'shop'));
    const runIdOf = async (client) => /run_id:(\w+)/.exec(await client.info('server'))[1];
    await until(async () => (await runIdOf(redis)) === (await runIdOf(replica)));
    await redis.append('cart', ' and pen');
    return [(await replica.role())[0], await replica.get('cart')];
  },
};

const withCleanUp = (scenario) => () =>
  scenario().finally(() => Promise.all(started.map((container) => container.stop())));
main(Object.fromEntries(Object.entries(scenarios).map(([name, one]) => [name, withCleanUp(one)])));
