// @ts-nocheck: it runs in a project that has the installed package.
// biome-ignore-all lint/correctness/useImportExtensions: these files run unbuilt, as CommonJS.
/** The body of each hook, fixture and test. It notes the data that it finds, and then writes. oracle.ts judges the notes. */
const { appendFileSync } = require('node:fs');
const { readData, sendWrites } = require('./data.cjs');
const SERVICES = require('./services.cjs');

const isCluster = (nodes) => 'nodeForKey' in nodes;
const mastersOf = (nodes) => (isCluster(nodes) ? nodes.masters : [nodes.primary]);
const ownerOf = (nodes, key) => (isCluster(nodes) ? nodes.nodeForKey(key) : nodes.primary);

module.exports = ({ writer, services, hasSecondDatabase, hasVirtualHooks }) => {
  const ioredis = writer === 'handle' ? null : require('ioredis');
  let keepsClient = writer === 'kept client';
  let client;
  let starting;
  const running = [];
  /** The teardowns of fixtures run at the same time, and must not change each other's selected database. */
  let reading = Promise.resolve();

  async function startServices(nodes) {
    for (const name of services) running.push(await SERVICES[name](ownerOf(nodes, 'a'), { hasVirtualHooks }));
  }

  function connect(nodes) {
    client ??= isCluster(nodes)
      ? new ioredis.Cluster(nodes.seeds, { slotsRefreshTimeout: 60_000 })
      : new ioredis.Redis(nodes.url);
    return client;
  }

  function disconnect() {
    client?.disconnect();
    client = undefined;
  }

  const targetOf = (nodes) => ({
    command(name, ...args) {
      const key = args.find((word) => word.endsWith('}'));
      if (client && (key || !isCluster(nodes))) return client[name.toLowerCase()](...args);
      const owners = key && isCluster(nodes) ? [nodes.nodeForKey(key)] : mastersOf(nodes);
      return Promise.all(owners.map((node) => node.command(name, ...args)));
    },
    transaction: (commands) =>
      client.multi(commands.map(([name, ...args]) => [name.toLowerCase(), ...args])).exec(),
    keys: (pattern) => ownerOf(nodes, pattern).command('KEYS', pattern),
    advance: (seconds) => nodes.advance(seconds * 1000),
  });

  return {
    /** Starts the services, and connects the kept client to every master. */
    async start(nodes) {
      starting ??= startServices(nodes);
      await starting;
      if (keepsClient) await Promise.all(['a', 'b', 'c'].map((key) => connect(nodes).exists(key)));
      return { nodes };
    },
    async step(nodes, id, ...writes) {
      await starting;
      for (const { check } of running) await check(id);
      reading = reading.then(() => readData(mastersOf(nodes), hasSecondDatabase));
      const found = await reading;
      if (ioredis) connect(nodes);
      const errors = await sendWrites(writes, targetOf(nodes));
      if (!keepsClient) disconnect();
      appendFileSync('trace.jsonl', `${JSON.stringify({ id, found, errors })}\n`);
    },
    /** Closes the services and the kept client. Each later step has a client of its own. */
    async close() {
      for (const { stop } of running.splice(0)) await stop();
      keepsClient = false;
      disconnect();
    },
  };
};
