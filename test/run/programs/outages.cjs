// @ts-nocheck: it runs in a project that has the installed package.
const { fork } = require('node:child_process');
const { once } = require('node:events');
const net = require('node:net');
const tls = require('node:tls');
const { createClient } = require('redis');
const { connectCluster, connectServer, currentDeployment } = require('redis-test-cluster');
const { main, sleep } = require('./support.cjs');

const CACHE = { host: 'cache.invalid', port: 6379 };

const errorOf = async (socket) => (await once(socket, 'error'))[0].message;

async function idle(socket) {
  await once(socket, socket.encrypted ? 'secureConnect' : 'connect');
  socket.setKeepAlive(true, 5000).write('PING\r\n');
  await once(socket, 'data');
  return socket;
}

main({
  async worker() {
    const server = await connectServer();
    const create = (options) =>
      createClient({ socket: { ...CACHE, ...options } }).on('error', () => undefined);
    const worker = await create({ keepAliveInitialDelay: 5000 }).connect();
    const first = worker.blPop('jobs', 0).catch(({ code }) => code);
    await sleep(500);
    await server.primary.blackhole();
    const start = await create({ reconnectStrategy: false })
      .connect()
      .catch(({ message }) => message);
    const end = await first;
    await server.heal();
    await server.primary.command('RPUSH', 'jobs', 'first', 'second');
    return [start, end, (await worker.blPop('jobs', 0)).element];
  },

  async secure() {
    const server = await connectServer();
    const sockets = [tls.connect(CACHE), tls.connect(CACHE), tls.connect({ socket: net.connect(CACHE) })];
    const [writer, ...others] = await Promise.all(sockets.map(idle));
    await server.primary.blackhole();
    const startMs = Date.now();
    writer.write('INCR count\r\n');
    const late = tls.connect(CACHE);
    const errors = await Promise.all(others.map(errorOf));
    const wasConnecting = late.connecting;
    await server.heal();
    const [[reply]] = await Promise.all([once(writer, 'data'), idle(late)]);
    return { errors, wasConnecting, reply: String(reply), hasWaited: Date.now() - startMs > 25_000 };
  },

  async announcedAddress() {
    const [dark, other] = (await connectCluster()).masters;
    const socket = await idle(net.connect(dark.port, dark.host));
    await dark.blackhole();
    await idle(net.connect(other.port, other.host));
    return await Promise.all([socket, net.connect(dark.port, dark.host)].map(errorOf));
  },

  async parent() {
    const server = currentDeployment('server');
    const child = fork(__filename, ['child'], { stdio: 'ignore' });
    await once(child, 'message');
    server.primary.blackhole();
    const [[result]] = await Promise.all([once(child, 'message'), server.advance('20s')]);
    return result;
  },

  async child() {
    const socket = await idle(net.connect(CACHE));
    process.send('connected');
    const error = await errorOf(socket);
    const again = net.connect({ ...CACHE, timeout: 100 });
    await once(again, 'timeout');
    await new Promise((sent) => process.send([error, again.connecting], sent));
  },
});
