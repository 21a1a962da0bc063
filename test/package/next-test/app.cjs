// @ts-nocheck: it runs in a project that has the installed package.
/** An application that starts once, with a client, and optionally a subscriber and a stream reader. */
const { EventEmitter } = require('node:events');

const ignore = () => undefined;

/** Each resolves to `{ send, quit, close }`. With `onMessage`, the client subscribes to `news`. */
const CLIENTS = {
  async ioredis(nodes, topology, { onMessage, lazyConnect = false }) {
    const { Cluster, Redis } = require('ioredis');
    const client = {
      server: () => new Redis(nodes.url, { lazyConnect }),
      cluster: () => new Cluster(nodes.seeds, { lazyConnect }),
      group: () => new Redis({ name: nodes.name, sentinels: sentinelsOf(nodes), lazyConnect }),
    }[topology]();
    client.on('error', ignore).on('message', (_channel, text) => onMessage(text));
    if (!lazyConnect) await (onMessage ? client.subscribe('news') : client.ping());
    return {
      send: (name, ...args) => client[name.toLowerCase()](...args),
      quit: () => client.quit(),
      close: () => client.disconnect(),
    };
  },

  async 'node-redis'(nodes, topology, { onMessage, lazyConnect = false }) {
    const { createClient, createCluster, createSentinel } = require('redis');
    const client = {
      server: () => createClient({ url: nodes.url }),
      cluster: () => createCluster({ rootNodes: nodes.rootNodes }),
      group: () => createSentinel({ name: nodes.name, sentinelRootNodes: sentinelsOf(nodes) }),
    }[topology]();
    client.on('error', ignore);
    let connecting = lazyConnect ? null : client.connect();
    await connecting;
    if (onMessage) await client.subscribe('news', (text) => onMessage(text));
    const routeOf = (words) => ({ server: [], cluster: [keyOf(words), false], group: [false] })[topology];
    return {
      async send(...words) {
        if (!client.isOpen) connecting = client.connect();
        await connecting;
        return await client.sendCommand(...routeOf(words), words);
      },
      quit: () => client.isOpen && client.close(),
      close: () => client.destroy(),
    };
  },

  async 'valkey-glide'(nodes, topology, { onMessage }) {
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
    return { send: (...words) => client.customCommand(words), quit: ignore, close: () => client.close() };
  },
};

const keyOf = (words) => (words[0].startsWith('XREAD') ? 'events' : words[1]);
const sentinelsOf = ({ sentinels }) => sentinels.map(({ port }) => ({ host: '127.0.0.1', port }));

const READS = {
  XREAD: (lastId) => `XREAD COUNT 1 BLOCK 0 STREAMS events ${lastId}`,
  XREADGROUP: () => 'XREADGROUP GROUP workers one COUNT 1 BLOCK 0 STREAMS events >',
};

async function readStream(app, reader, commandAfter) {
  for (let lastId = '0'; app.isRunning; ) {
    try {
      const reply = await reader.send(...commandAfter(lastId).split(' '));
      if (!reply) continue;
      [lastId] = /\d+-\d+/.exec(JSON.stringify(reply));
      app.emit(`read ${/entry\d+/.exec(JSON.stringify(reply))}`);
    } catch (error) {
      app.readErrors.push(error.message);
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }
}

exports.startApp = async (nodes, { topology, library, isLazy, subscribes, reads }) => {
  const app = Object.assign(new EventEmitter(), { isRunning: true, hasConnected: false, readErrors: [] });
  const clients = [];
  const connect = async (options) => {
    app.hasConnected ||= !options.lazyConnect;
    clients.push(await CLIENTS[library](nodes, topology, options));
    return clients.at(-1);
  };
  const client = await connect({ lazyConnect: isLazy });
  if (subscribes) await connect({ onMessage: (text) => app.emit(`heard ${text}`) });
  if (reads) {
    const reader = await connect({});
    if (reads === 'XREADGROUP') await reader.send('XGROUP', 'CREATE', 'events', 'workers', '$', 'MKSTREAM');
    void readStream(app, reader, READS[reads]);
  }
  return Object.assign(app, {
    async send(...words) {
      const reply = await client.send(...words);
      app.hasConnected = true;
      return reply;
    },
    /** Waits for the replies to the client's commands. */
    quit: client.quit,
    async destroy() {
      app.isRunning = false;
      await Promise.allSettled(clients.map(async ({ close }) => await close()));
    },
  });
};
