// @ts-nocheck: it runs in a project that has the installed package.
/** An application that starts once, with a client, a subscriber and a stream reader. */
const { EventEmitter } = require('node:events');

const ignore = () => undefined;

/** Each resolves to `{ send, close }`. With `onMessage`, the client subscribes to `news`. */
const CLIENTS = {
  async ioredis(nodes, topology, onMessage) {
    const { Cluster, Redis } = require('ioredis');
    const client = {
      server: () => new Redis(nodes.url),
      cluster: () => new Cluster(nodes.seeds),
      group: () => new Redis({ name: nodes.name, sentinels: sentinelsOf(nodes) }),
    }[topology]();
    client.on('error', ignore).on('message', (_channel, text) => onMessage(text));
    await (onMessage ? client.subscribe('news') : client.ping());
    return { send: (name, ...args) => client[name.toLowerCase()](...args), close: () => client.disconnect() };
  },

  async 'node-redis'(nodes, topology, onMessage) {
    const { createClient, createCluster, createSentinel } = require('redis');
    const client = {
      server: () => createClient({ url: nodes.url }),
      cluster: () => createCluster({ rootNodes: nodes.rootNodes }),
      group: () => createSentinel({ name: nodes.name, sentinelRootNodes: sentinelsOf(nodes) }),
    }[topology]();
    await client.on('error', ignore).connect();
    if (onMessage) await client.subscribe('news', (text) => onMessage(text));
    const routeOf = (words) => ({ server: [], cluster: [keyOf(words), false], group: [false] })[topology];
    return {
      send: (...words) => client.sendCommand(...routeOf(words), words),
      close: () => client.destroy(),
    };
  },

  async 'valkey-glide'(nodes, topology, onMessage) {
    const { GlideClient, GlideClusterClient, Logger } = require('@valkey/valkey-glide');
    Logger.setLoggerConfig('off');
    const client = await (topology === 'cluster' ? GlideClusterClient : GlideClient).createClient({
      addresses: topology === 'cluster' ? nodes.seeds : [{ host: '127.0.0.1', port: nodes.port }],
      requestTimeout: 10_000,
      advancedConfiguration: { connectionTimeout: 10_000 },
      pubsubSubscriptions: onMessage && {
        channelsAndPatterns: { 0: new Set(['news']) },
        callback: ({ message }) => onMessage(String(message)),
      },
    });
    return { send: (...words) => client.customCommand(words), close: () => client.close() };
  },
};

const keyOf = (words) => (words[0] === 'XREAD' ? 'events' : words[1]);
const sentinelsOf = ({ sentinels }) => sentinels.map(({ port }) => ({ host: '127.0.0.1', port }));

exports.startApp = async (nodes, topology, library) => {
  const app = new EventEmitter();
  const connect = (onMessage) => CLIENTS[library](nodes, topology, onMessage);
  const clients = [await connect(), await connect(), await connect((text) => app.emit(`heard ${text}`))];
  const [client, reader] = clients;
  let isRunning = true;
  void (async () => {
    for (let last = '0'; isRunning; ) {
      const reply = await reader
        .send('XREAD', 'COUNT', '1', 'BLOCK', '0', 'STREAMS', 'events', last)
        .catch(() => new Promise((resolve) => setTimeout(resolve, 100)));
      if (!reply) continue;
      [last] = /\d+-\d+/.exec(JSON.stringify(reply));
      app.emit(`read ${/entry\d+/.exec(JSON.stringify(reply))}`);
    }
  })();
  const stop = async () => {
    isRunning = false;
    await Promise.allSettled(clients.map(async ({ close }) => await close()));
  };
  return Object.assign(app, { send: client.send, stop });
};
