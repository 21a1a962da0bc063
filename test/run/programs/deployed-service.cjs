// @ts-nocheck: it runs in a project that has the installed package.
// A web process that recovers from every outage. Its arguments are the kind of deployment, and a password if there is one.
const { createServer } = require('node:http');
const { Cluster, Redis } = require('ioredis');

const [kind, password] = process.argv.slice(2);
const at = (...ports) => ports.map((port) => ({ host: 'localhost', port }));
const options = {
  password,
  socketTimeout: 12_000,
  maxRetriesPerRequest: null,
  reconnectOnError: ({ message }) => message.includes('READONLY') && 2,
};
const redis = {
  server: () => new Redis(options),
  sentinel: () => new Redis({ ...options, name: 'mymaster', sentinels: at(26379, 26380, 26381) }),
  cluster: () =>
    new Cluster(at(7001, 7002, 7003), {
      redisOptions: { password, socketTimeout: 12_000 },
      slotsRefreshInterval: 5000,
      maxRedirections: 60,
      retryDelayOnFailover: 1000,
    }).on('+node', (node) => {
      // As in docs/clients.md: ioredis leaves a failed ASKING unhandled.
      const asking = node.asking.bind(node);
      node.asking = () => asking().catch(() => 'OK');
    }),
}
  [kind]()
  .on('error', () => {});

createServer((_, response) =>
  redis.get('flags').then(
    () => response.end(),
    () => response.writeHead(503).end(),
  ),
).listen(process.env.PORT);
