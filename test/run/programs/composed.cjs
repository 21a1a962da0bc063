// @ts-nocheck: it runs in a project that has the installed package.
// Scenarios for the services of a Compose file.
const { Redis } = require('ioredis');
const { connect, main, sleep } = require('./support.cjs');

const attempt = (url) =>
  connect(url)
    .ping()
    .catch(({ message }) => message.split(' ')[0]);

main({
  async services() {
    await connect('redis://:secret@localhost:16380').set('in', 'sessions');
    const client = new Redis({ sentinels: [{ host: 'watcher', port: 26379 }], name: 'orders' });
    await client.on('error', () => undefined).set('order', 'paid');
    const before = await connect('redis://primary:6379').get('order');
    const group = await require('redis-test-cluster').connectSentinel();
    await group.failover({ mode: 'crash' });
    return {
      byName: await connect('redis://:secret@sessions:6379').get('in'),
      withoutPassword: await attempt('redis://localhost:16380'),
      orders: [before, await client.get('order')],
      replica: (await connect('redis://localhost:16382').role())[0],
      skipped: await attempt('redis://built:6379'),
    };
  },

  /**
   * A service's address must stay with its node. The server's endpoint would lead a connection that is made during a
   * failover to the new primary.
   */
  async pinned() {
    const server = await require('redis-test-cluster').connectServer();
    const client = new Redis(6379, 'primary', { retryStrategy: () => 0, maxRetriesPerRequest: 2 });
    client.on('error', () => undefined);
    const outcomes = new Set();
    for (let round = 0; round < 5; round++) {
      while (client.status !== 'ready') await sleep(10);
      await server.failover({ mode: 'crash' });
      outcomes.add(await client.ping().catch(({ name }) => name));
      await server.reset();
    }
    return [...outcomes];
  },

  async links() {
    const [primary, replica, other] = ['primary', 'replica', 'other'].map((name) =>
      connect(`redis://${name}:6379`),
    );
    await replica.replicaof('NO', 'ONE');
    await primary.set('cart', 'full');
    await replica.replicaof('primary', 6379);
    await sleep(30_000);
    await primary.migrate('other', 6379, 'cart', 0, 5000, 'COPY');
    return await Promise.all([primary, replica, other].map((one) => one.get('cart')));
  },

  logins: async () => [await attempt(process.env.REDIS_URL), await attempt('redis://cache:6379')],

  /** bash is a client that nothing redirects. Then a server of the suite takes each port. */
  async published() {
    const { execFileSync, spawn } = require('node:child_process');
    const ports = process.env.PORTS.split(' ').map(Number);
    const ask = (port) =>
      execFileSync('/bin/bash', [
        '-c',
        `exec 3<>/dev/tcp/127.0.0.1/${port}; echo INCR count >&3; read reply <&3; echo $reply`,
      ])
        .toString()
        .trim();
    const before = ports.map(ask);
    const listener = require('node:net').createServer().listen(ports[0], '127.0.0.1');
    await require('node:events').once(listener, 'listening');
    const server = spawn('redis-server', ['--port', ports[1], '--save', ''], { stdio: 'ignore' });
    const after = ask(ports[1]);
    server.kill();
    return [...before, after];
  },

  /** The test has a server at that port, and the guard refuses it. */
  refused: async () => [await attempt(`redis://127.0.0.1:${process.env.OTHER}`)],
});
