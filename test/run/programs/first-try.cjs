// @ts-nocheck: it runs in a project that has the installed package.
// A suite whose clients expect the topologies in its arguments, at the ports that follow them.
const { Cluster, Redis } = require('ioredis');

const host = '127.0.0.1';
const quiet = (client) => client.on('error', () => undefined);
const CLIENTS = {
  server: (port) => quiet(new Redis({ host, port, retryStrategy: null })),
  cluster: (port) =>
    quiet(new Cluster([`redis://${host}:${port}`], { clusterRetryStrategy: (tries) => tries < 3 && 100 })),
  sentinel: (port) =>
    quiet(new Redis({ sentinels: [{ host, port }], name: 'orders', sentinelRetryStrategy: null })),
  password: (port) =>
    quiet(
      require('redis').createClient({
        RESP: 2,
        password: 'in-code',
        socket: { host, port, reconnectStrategy: false },
      }),
    ).connect(),
  glide: (port) =>
    require('@valkey/valkey-glide').GlideClusterClient.createClient({
      addresses: [{ host, port }],
      requestTimeout: 30_000,
      advancedConfiguration: { connectionTimeout: 30_000 },
    }),
  'node-redis': (port) =>
    quiet(
      require('redis').createCluster({
        rootNodes: [{ socket: { host, port } }],
        defaults: { socket: { reconnectStrategy: false } },
      }),
    ).connect(),
};

void Promise.allSettled(
  process.argv.slice(2).map(async (argument) => {
    const [kind, port] = argument.split(':');
    const client = await CLIENTS[kind](Number(port));
    for (const key of 'abc') await client.set(key, '1');
  }),
).then((outcomes) => process.exit(outcomes.some(({ status }) => status === 'rejected') ? 1 : 0));
