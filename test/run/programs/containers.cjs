// @ts-nocheck: it runs in a project that has the installed package.
// Scenarios for Testcontainers and redis-memory-server, which are installed in the folder LIBRARIES.
const { mkdirSync, readdirSync, writeFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const { resolve } = require('node:path');
const { connect, HOUR_MS, main, sleep } = require('./support.cjs');

const library = createRequire(`${process.env.LIBRARIES}/`);
const { GenericContainer, getContainerRuntimeClient, Wait } = library('testcontainers');
const { RedisContainer } = library('@testcontainers/redis');

const generic = (image = 'redis:7.2') => new GenericContainer(image).withExposedPorts(6379);
const clientOf = (container) => connect(`redis://${container.getHost()}:${container.getMappedPort(6379)}`);
const messageOf = (promise) =>
  promise.then(
    () => 'no error',
    ({ message }) => message,
  );

const steps = {
  async clock() {
    const container = await new RedisContainer('redis:8.10.0').withPassword('secret').start();
    const redis = connect(container.getConnectionUrl());
    await redis.call('JSON.SET', 'cart', '$', '[]');
    await redis.pexpire('cart', 2 * HOUR_MS);
    await sleep(HOUR_MS);
    const seen = [await redis.exists('cart'), await connect().exists('cart')];
    await sleep(HOUR_MS + 1000);
    seen.push(await redis.exists('cart'), await messageOf(clientOf(container).ping()));
    await container.stop();
    return [...seen, await messageOf(clientOf(container).ping())];
  },

  async loopback() {
    const containers = [await generic().start(), await generic().start()];
    const replica = clientOf(containers[1]);
    await replica.replicaof('127.0.0.1', containers[0].getMappedPort(6379));
    await sleep(10_000);
    const [, status] = /master_link_status:(\w+)/.exec(await replica.info('replication'));
    for (const container of containers) await container.stop();
    return status;
  },

  async protection() {
    const container = await generic().start();
    await clientOf(container).config('SET', 'protected-mode', 'yes');
    const reply = await require('node:net').connect(container.getMappedPort(6379), '127.0.0.1').toArray();
    return [reply.join('').split(' ')[0], (await container.exec('redis-cli ping')).output];
  },

  async persistence() {
    mkdirSync('data');
    const container = await new RedisContainer('redis/redis-stack-server:7.4.0-v4')
      .withPersistence(resolve('data'))
      .start();
    await connect(container.getConnectionUrl()).set('kept', 'yes');
    await container.restart();
    return [await container.executeCliCmd('get', ['kept']), readdirSync('data').includes('appendonlydir')];
  },

  async files() {
    writeFileSync('redis.conf', 'maxmemory 1mb\ndir /var/lib\n');
    const container = await generic('valkey/valkey:9')
      .withCopyFilesToContainer([{ source: 'redis.conf', target: '/etc/redis.conf' }])
      .withCommand(['valkey-server', '/etc/redis.conf'])
      .withUser('redis')
      .start();
    const { output, exitCode } = await container.exec([
      'sh',
      '-c',
      'redis-cli save && redis-cli config get maxmemory',
    ]);
    const lacking = await messageOf(container.exec('ls'));
    const logs = (await container.logs()).toArray();
    const stopped = await container.stop({ remove: false });
    const archive = Buffer.concat(
      await (await stopped.copyArchiveFromContainer('/var/lib/dump.rdb')).toArray(),
    );
    return [
      output,
      exitCode,
      lacking,
      /DB saved on disk/.test((await logs).join('')),
      archive.includes('VALKEY'),
    ];
  },

  async strictness() {
    const container = await generic()
      .withBindMounts([{ source: resolve('redis.conf'), target: '/r.conf', mode: 'ro' }])
      .withCommand(['sh', '-c', 'mkdir /own && echo dir /own | redis-server -'])
      .start();
    const script =
      'redis-cli config get protected-mode; redis-cli save; test -f /own/dump.rdb && echo > /r.conf';
    const { stdout, stderr } = await container.exec(['sh', '-c', script]);
    const withoutFolder = generic()
      .withCommand(['--dir', '/own'])
      .withWaitStrategy(Wait.forLogMessage('Ready'));
    return [
      stdout + stderr,
      await messageOf(container.exec('redis-cli --bigkeys')),
      await messageOf(withoutFolder.start()),
    ];
  },

  waits() {
    const test = ['CMD-SHELL', 'redis-cli ping | grep PONG'];
    const all = [
      Wait.forListeningPorts(),
      Wait.forHealthCheck(),
      Wait.forSuccessfulCommand('redis-cli ping'),
    ];
    return Promise.all(
      [
        generic().withHealthCheck({ test }).withWaitStrategy(Wait.forAll(all)),
        generic()
          .withHealthCheck({ test, interval: 1000 })
          .withCommand(['--requirepass', 'x'])
          .withWaitStrategy(Wait.forHealthCheck()),
        generic().withCommand(['--nope', '1']).withWaitStrategy(Wait.forLogMessage('Ready')),
        generic().withCommand(['--loadmodule', '/rejson.so']).withWaitStrategy(Wait.forLogMessage('Ready')),
      ].map((one) => messageOf(one.start())),
    );
  },

  async pause() {
    const [container, same] = [await generic().withReuse().start(), await generic().withReuse().start()];
    const handle = (await getContainerRuntimeClient()).container.getById(container.getId());
    const redis = clientOf(same);
    await redis.ping();
    await handle.pause();
    const reply = redis.ping();
    const early = await Promise.race([reply, sleep(100, 'no reply')]);
    const refusal = await messageOf(container.exec('redis-cli ping'));
    await handle.unpause();
    return [early, await reply, refusal, (await container.exec('redis-cli ping')).output];
  },

  async memoryServer() {
    const { RedisMemoryServer } = library('redis-memory-server');
    const server = await RedisMemoryServer.create({ binary: { version: '6.2.6' } });
    const info = await connect(`redis://${await server.getHost()}:${await server.getPort()}`).info();
    const newest = await RedisMemoryServer.create();
    const modules = await connect(`redis://127.0.0.1:${await newest.getPort()}`).call('MODULE', 'LIST');
    await newest.stop();
    return [/redis_version:(\d+\.\d+)/.exec(info)[1], await server.stop(), /json/i.test(modules.join())];
  },
};

/** The test's mock of Docker maps every container to a server that the test has started. */
const inDocker = async (builder) =>
  clientOf(await builder.withWaitStrategy(Wait.forLogMessage('up')).start()).get('owner');

main({
  async all() {
    const result = {};
    for (const [name, step] of Object.entries(steps)) result[name] = await step();
    return { ...result, docker: await inDocker(generic().withCommand(['--loadmodule', '/cell.so'])) };
  },
  real: async () => [await inDocker(generic())],
  otherImage: async () => [await inDocker(generic('shop-cache'))],
});
