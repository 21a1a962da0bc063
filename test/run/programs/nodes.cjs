// @ts-nocheck: it runs in a project that has the installed package.
// Scenarios for the launcher's nodes, and for the addresses that lead to them.
const { execSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const net = require('node:net');
const { Worker, isMainThread } = require('node:worker_threads');
const { Cluster } = require('ioredis');
const { connect, HOUR_MS, inChild, main, sleep } = require('./support.cjs');

/** The uptime of the machine never jumps, but some systems count it in whole seconds. */
async function takesRealTime(wait) {
  const { uptime } = require('node:os');
  const start = uptime();
  await wait(1100);
  return uptime() - start >= 1;
}

const codeOf = (promise) =>
  promise.then(
    () => 'no error',
    ({ code }) => code,
  );

const scenarios = {
  async shared() {
    const redis = connect();
    await redis.incr('visits');
    await inChild('visit', { env: {} });
    execSync(`"${process.execPath}" "${__filename}" visit`);
    await once(new Worker(__filename), 'exit');
    await redis.call('JSON.SET', 'cart', '$', '[]');
    return {
      visits: await redis.get('visits'),
      version: /redis_version:(\d+\.\d+)/.exec(await redis.info())[1],
      variables: Object.keys(process.env)
        .filter((name) => /^(REDIS|NODE_OPTIONS)/.test(name))
        .sort(),
    };
  },

  async realFaults() {
    const server = await require('redis-test-cluster').connectServer();
    await server.inject({ delay: 200, clock: 'real' }, { command: 'ECHO' });
    const first = await Promise.race([connect().echo('reply'), sleep(HOUR_MS, 'timeout')]);
    await server.nodes[0].kill();
    const [{ message, port }] = await once(connect(), 'error');
    server.waitFor('ok', { timeout: '1h' }).catch(() => undefined);
    await sleep(100);
    return [first, port, message.endsWith(':6379')];
  },

  async closeDuringCall() {
    const server = await require('redis-test-cluster').connectServer();
    server.primary.command('PING').catch(() => undefined);
    await server.close();
    return ['closed'];
  },

  async connectSteps() {
    const steps = [];
    const socket = net.connect(6379, 'cache.invalid').on('lookup', () => steps.push('lookup'));
    setImmediate(() => steps.push('immediate'));
    await once(socket, 'connect');
    return [...steps, 'connect'];
  },

  /** No timer of this process ends these waits. */
  async serverWaits() {
    const redis = connect();
    await redis.client('PAUSE', HOUR_MS / 20);
    await redis.config('SET', 'notify-keyspace-events', 'Ex');
    const replicas = await redis.wait(1, HOUR_MS / 20);
    await redis.set('session', 'a', 'PX', HOUR_MS);
    await redis.subscribe('__keyevent@0__:expired');
    return [replicas, (await once(redis, 'message'))[1]];
  },

  /** DBSIZE counts an expired key until the expiry cycle has found it. */
  async expiryCycle() {
    const shared = await require('redis-test-cluster').connectServer();
    const redis = connect();
    await redis.config('SET', 'save', '');
    const isEverCounted = async (ttlMs, wait) => {
      for (let round = 0; round < 10; round++) {
        await redis.set('session', 'a', 'PX', ttlMs);
        await wait();
        if ((await redis.dbsize()) > 0) return true;
      }
      return false;
    };
    return {
      afterAdvance: await isEverCounted(1030, () => shared.advance(1030)),
      afterCycle: await isEverCounted(60_000, () => sleep(60_250)),
      beforeCycle: await isEverCounted(1, () => sleep(5)),
    };
  },

  /** As with nock and MSW, the handle only pretends to connect. */
  async mockedPeer() {
    const socket = net.connect(1, '127.0.0.1');
    socket._handle.connect = () => void setImmediate(() => socket.emit('connect'));
    await once(socket, 'connect');
    return [await sleep(HOUR_MS, 'slept')];
  },

  /** As with mock-fs, the binding below node:fs knows no real file while it has this property. */
  async mockedFiles() {
    const files = process.binding('fs');
    for (const name of ['read', 'writeString', 'writeBuffer']) {
      const real = files[name];
      files[name] = (...args) => {
        if (files._mockedBinding) throw new Error('EBADF');
        return real.apply(files, args);
      };
    }
    files._mockedBinding = {};
    const result = await sleep(HOUR_MS, 'slept');
    files._mockedBinding = undefined;
    return [result];
  },

  /** The test starts a task with these variables, where child_process does not see it. */
  async awaitsTask() {
    process.stdout.write(JSON.stringify(process.env));
    await connect().blpop('never', 0);
  },

  visit: async () => [await connect().incr('visits')],

  variables: () => [execSync(`perl -e 'print $ENV{REDIS_URL}'`, { encoding: 'utf8' }).trim()],

  /** The address is in no variable of Redis, so nothing redirects it. */
  async unlisted() {
    const [result] = await scenarios.writesOutside();
    if (result !== 'OK') await sleep(HOUR_MS);
    return [result];
  },

  async writesOutside() {
    const redis = connect(`redis://127.0.0.1:${process.env.OTHER}`);
    const errors = [];
    redis.on('error', ({ code }) => errors.push(code));
    return [await redis.set('written', 'yes').catch(() => errors[0])];
  },

  async expiresOutside() {
    const redis = connect(`redis://127.0.0.1:${process.env.OTHER}`);
    await redis.set('lock', 'held', 'PX', 200);
    await sleep(210);
    return [await redis.get('lock')];
  },

  async lookupOrder() {
    const order = [];
    require('node:crypto').pbkdf2('a', 'b', 200_000, 32, 'sha256', () => order.push('earlier work'));
    await once(net.connect(6379, 'localhost').unref(), 'lookup');
    return [...order, 'lookup'];
  },

  async hostnames() {
    const server = await require('redis-test-cluster').connectServer();
    const attempt = async () => {
      const socket = net.connect(6379, 'cache.invalid');
      return await codeOf(once(socket, 'connect').finally(() => socket.destroy()));
    };
    const outage = await server.failHostname('cache.invalid');
    const outcomes = [await attempt()];
    await outage.dispose();
    outcomes.push(await attempt());
    await server.reschedule(server.primary, { delay: '1h' });
    outcomes.push(await attempt());
    await sleep(HOUR_MS);
    return [...outcomes, await attempt()];
  },

  async leftFrozenNode() {
    const server = await require('redis-test-cluster').connectServer();
    const redis = connect('rediss://cache.invalid:6379');
    await redis.ping();
    await server.primary.pause();
    redis.stream.destroy();
    return [await sleep(HOUR_MS, 'skipped')];
  },

  async stubbedLookup() {
    const asked = [];
    require('node:dns').lookup = (name) => asked.push(name);
    return [await connect('redis://cache.invalid:6379').ping(), asked];
  },

  /** A child loads a .env file. The parent then uses that address without any variable. */
  async dotenv() {
    await inChild('loadsDotenv');
    return [await connect('redis://app:secret@db.invalid:7123').get('from')];
  },

  async loadsDotenv() {
    process.env.CACHE_URL = 'redis://app:secret@db.invalid:7123';
    return [await connect(process.env.CACHE_URL).set('from', 'the child')];
  },

  /** A server that one process of the suite starts counts as the suite's own in the other processes too. */
  async ownServer() {
    const child = spawn(process.execPath, [__filename, 'startsServer']);
    const [url] = await once(child.stdout, 'data');
    await connect().set('whose', "the launcher's");
    return [await connect(String(url).trim()).get('whose')];
  },

  async startsServer() {
    const server = await require('redis-test-cluster').startServer();
    await server.primary.command('SET', 'whose', 'its own');
    process.stdout.write(`${server.url}\n`);
    await once(process.stdin.resume(), 'end');
  },

  async failover() {
    const shared = await require('redis-test-cluster').connectCluster();
    const redis = new Cluster([{ host: 'cache.invalid', port: 6379 }]).on('error', () => undefined);
    await redis.set('key', 'kept');
    await shared.waitFor('in-sync');
    const master = shared.nodeForKey('key');
    const startMs = Date.now();
    await master.kill();
    await shared.waitFor(() => shared.nodeForKey('key') !== master);
    await shared.waitFor('ok');
    const hasWaited = Date.now() - startMs >= 15_000;
    redis.disconnect();
    const fresh = new Cluster([shared.nodeForKey('key').address]);
    return {
      hasWaited,
      value: await fresh.get('key'),
      address: process.env.REDIS_TEST_CLUSTER_ADDRESS ?? null,
    };
  },

  async handle() {
    const shared = await require('redis-test-cluster').connectServer();
    const redis = connect();
    const hasFired = sleep(HOUR_MS, true);
    await redis.set('session', 'open', 'PX', HOUR_MS);
    await shared.advance('2h');
    const early = await Promise.race([hasFired, false]);
    const session = await redis.get('session');
    await shared.reset({ rewind: true });
    const lagHours = Math.round(Math.abs(Date.now() - (await shared.now())) / HOUR_MS);
    return { early, session, lagHours, pause: await codeOf(shared.pause()) };
  },

  async advanceBesideProgram() {
    const shared = await require('redis-test-cluster').connectServer();
    const redis = connect();
    await redis.set('session', 'open', 'PX', HOUR_MS);
    const program = spawn('sleep', ['300'], { stdio: 'ignore' });
    await shared.advance('2h');
    // A sleep may be a wait for the program, so it takes real time again.
    const isReal = await takesRealTime(sleep);
    program.kill();
    return [await redis.get('session'), isReal];
  },

  async advanceBesideClient() {
    const shared = await require('redis-test-cluster').connectServer();
    const redis = connect();
    const loop = `exec 3<>/dev/tcp/127.0.0.1/${shared.port}; while echo INCR beats >&3; do sleep 0.02; done`;
    const program = spawn('bash', ['-c', loop], { stdio: 'ignore' });
    while ((await redis.get('beats')) === null) await sleep(10);
    // The interval makes each call last until the program has sent more.
    setInterval(() => undefined, 1000);
    const beats = Number(await redis.get('beats'));
    while ((await redis.get('beats')) < beats + 20) await shared.advance('1m');
    program.kill();
    return [];
  },

  async suspension() {
    const shared = await require('redis-test-cluster').connectServer();
    const [redis, startMs, hours] = [connect(), Date.now(), []];
    await redis.set('session', 'open', 'PX', 700 * HOUR_MS);
    setInterval(() => hours.push(Math.round((Date.now() - startMs) / HOUR_MS)), HOUR_MS);
    setTimeout(() => redis.rpush('jobs', 'mail'), 100 * HOUR_MS);
    const [job] = await Promise.all([inChild('poll'), shared.advance('30d', { suspend: true })]);
    return { hours, job, session: await redis.get('session') };
  },

  async poll() {
    for (const redis = connect(); ; ) {
      const item = await redis.blpop('jobs', 5);
      if (item !== null) return item[1];
    }
  },

  async idleHttpServer() {
    const shared = await require('redis-test-cluster').connectServer();
    await once(require('node:http').createServer().listen(0, '127.0.0.1'), 'listening');
    await shared.advance('1d');
    return [];
  },

  async abandonedAdvance() {
    const shared = await require('redis-test-cluster').connectServer();
    const { uptime } = require('node:os');
    void shared.advance('30d');
    await sleep(1000);
    for (const end = uptime() + 3; uptime() < end; ) await sleep(100);
    await sleep(1000);
    process.exit(1);
  },

  async advanceBesideService() {
    const shared = await require('redis-test-cluster').connectServer();
    const socket = net.connect(Number(process.env.OTHER), '127.0.0.1');
    await once(socket, 'connect');
    const reply = sleep(HOUR_MS).then(() => {
      socket.write('question');
      return Promise.race([once(socket, 'data').then(String), sleep(HOUR_MS / 2, 'timeout')]);
    });
    await shared.advanceTo(Date.now() + 2 * HOUR_MS);
    return [await reply];
  },

  async advanceInRealTime() {
    const shared = await require('redis-test-cluster').connectServer();
    await once(net.connect(Number(process.env.OTHER), '127.0.0.1'), 'connect');
    return [await takesRealTime((ms) => shared.advance(ms))];
  },

  async firstAdvance() {
    const shared = await require('redis-test-cluster').connectServer();
    const hasFired = sleep(HOUR_MS - 20, true);
    await shared.advance('1h');
    return [await Promise.race([hasFired, false])];
  },

  async conditions() {
    const shared = await require('redis-test-cluster').connectServer();
    let checks = 0;
    const slow = await codeOf(shared.waitFor(() => sleep(HOUR_MS, ++checks > 3), { timeout: '90m' }));
    await shared.nodes[0].kill();
    const endMs = Date.now() + 2000;
    return [slow, (await shared.waitFor(() => Date.now() >= endMs)) < 60_000];
  },

  async blockingCommand() {
    const [node] = (await require('redis-test-cluster').connectServer()).nodes;
    const startMs = Date.now();
    const empty = await Promise.race([node.command('BLPOP', 'jobs', 3600), sleep(5 * HOUR_MS, 'late')]);
    void sleep(HOUR_MS).then(() => connect().rpush('jobs', 'one'));
    const job = await node.commandBuffer('BLPOP', 'jobs', 0);
    return [empty, String(job), Math.round((Date.now() - startMs) / 60_000)];
  },

  async hazard() {
    return [await connect().mget('one', 'other')];
  },

  async wrongHost() {
    await connect('redis://wrong-host.invalid:6379').ping();
    process.exit(1);
  },

  /** This scenario prints each signal, and ends at SIGHUP. */
  async signals() {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGUSR2'])
      process.on(signal, () => process.stdout.write(`${signal} `));
    require('node:net').createServer().listen(0, '127.0.0.1');
    process.stdout.write('ready ');
    await once(process, 'SIGHUP');
    return [];
  },

  /** This scenario has a child that outlives its parent, and prints both pids. */
  async lingers() {
    const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 2 ** 31 - 1); console.log()'], {
      detached: true,
    });
    await once(child.stdout, 'data');
    process.stdout.write(`${JSON.stringify([process.pid, child.pid])}\n`);
    if (process.env.EXITS) process.exit();
    await once(child, 'exit');
  },
};

void (isMainThread ? main(scenarios) : scenarios.visit().then(() => process.exit()));
