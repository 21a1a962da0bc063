// @ts-nocheck: it runs in a project that has the installed package.
/** What the setup entry does by default, in every runner. */
const assert = require('node:assert/strict');
const { exec, fork, spawnSync } = require('node:child_process');
const dns = require('node:dns/promises');
const { once } = require('node:events');
const { promisify } = require('node:util');
const { Worker } = require('node:worker_threads');
const { Redis } = require('ioredis');
const { currentDeployment, startServer } = require('redis-test-cluster');

const runner = 'it' in globalThis ? globalThis : require('node:test');
const { describe, it, beforeAll = runner.before, afterAll = runner.after } = runner;
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const CHILD = `${__dirname}/child.cjs`;
const DIALER = `${__dirname}/dialer.cjs`;

const redis = new Redis('redis://cache.shop.test').on('error', () => undefined);

describe('the setup entry', () => {
  beforeAll(() => redis.set('greeting', 'hello'));
  afterAll(() => redis.quit());

  it('lets a day pass for a client that was made at import', async () => {
    await redis.set('session', 'open', 'EX', 86_400);
    await sleep(86_399_000);
    assert.equal(await redis.get('session'), 'open');
    await sleep(2000);
    assert.equal(await redis.get('session'), null);
    assert.match((await dns.lookup('cache.shop.test')).address, /^127\./);
  });

  it('tells a running child and a worker thread what becomes of hostnames', async () => {
    const server = currentDeployment('server');
    const [child, worker] = [fork(DIALER), new Worker(DIALER)];
    const expectAt = async (host, outcome) => {
      const request = { host, patienceMs: outcome === 'silent' ? 30 : 0 };
      const replies = [child, worker].map((one) => once(one, 'message'));
      child.send(request);
      worker.postMessage(request);
      for (const [reply] of await Promise.all(replies)) assert.equal(reply, outcome);
    };
    const other = await startServer({ replicas: 1 });
    try {
      const outage = server.failHostname('cache.shop.test', { how: 'EAI_AGAIN' });
      await expectAt('cache.shop.test', 'EAI_AGAIN');
      outage.dispose();
      await expectAt('cache.shop.test', 'master');
      other.pointHostname('reader.shop.test', other.replicas[0]);
      await expectAt('reader.shop.test', 'slave');
      const [replica] = other.replicas;
      other.pointHostname('all.shop.test', [replica, other.primary]);
      const refusal = replica.refuseConnections();
      await expectAt('all.shop.test', 'master');
      refusal.dispose();
      await replica.kill();
      await expectAt('all.shop.test', 'master');
      await replica.restart();
      await expectAt('all.shop.test', 'slave');
      await server.reschedule(server.primary, { data: 'kept', delay: '1h' });
      await expectAt('cache.shop.test', 'silent');
      // Otherwise the hour would pass at real speed.
      for (const one of [child, child.channel, worker]) one.unref();
      await server.advance('1h');
      for (const one of [child, child.channel, worker]) one.ref();
      await expectAt('cache.shop.test', 'master');
    } finally {
      child.disconnect();
      await Promise.all([once(child, 'exit'), worker.terminate(), other.stop()]);
    }
  });

  it('lets a test end with an injected LOADING error and a killed server', async () => {
    currentDeployment().inject({ error: 'LOADING' });
    await assert.rejects(redis.get('greeting'), /LOADING/);
    await currentDeployment('server').primary.kill();
  });

  it('restarts the server that the previous test killed, with its data', async () => {
    assert.equal(await redis.get('greeting'), 'hello');
  });

  it('makes a redirected hostname fail after failHostname(), and a connection hang after reschedule()', async () => {
    const server = currentDeployment('server');
    const outage = server.failHostname('cache.shop.test');
    await assert.rejects(dns.lookup('cache.shop.test'), /ENOTFOUND/);
    outage.dispose();
    await server.reschedule(server.primary, { data: 'kept' });
    assert.equal(await Promise.race([redis.ping(), sleep(1000)]), undefined);
  });

  it('closes the connection that the previous test left hanging, so that the client reconnects', async () => {
    assert.equal(await redis.get('greeting'), 'hello');
  });

  it('shares the data with a forked child and a worker thread', async () => {
    const messages = [fork(CHILD), new Worker(CHILD)].map((child) => once(child, 'message'));
    assert.equal((await Promise.all(messages)).map(([reply]) => reply).join(), 'hello,hello');
  });

  it('gives any child a URL that works', async () => {
    const env = { ...process.env, CACHE: 'rediss://cache.shop.test:6379/2' };
    const { stdout } = await promisify(exec)('echo $CACHE', { env });
    assert.equal(stdout.trim(), `${currentDeployment('server').url}/2`);
  });

  it('refuses a synchronous child, for which the server cannot run', () => {
    const { stdout, stderr } = spawnSync(process.execPath, [CHILD], { encoding: 'utf8' });
    assert.equal(stdout, 'ECONNREFUSED');
    assert.match(stderr, /localhost:6379 is refused: .* not with their Sync forms/);
  });
});
