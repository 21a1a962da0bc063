/**
 * Records the errors and delays that an application with a default client sees during an operation on its cluster. This
 * file is JavaScript, so that `run` can start it.
 */
import { Cluster as IoRedis } from 'ioredis';
import { createCluster } from 'redis';

/** @import { Cluster, keysForSlot } from '../../src/index.js' */
/** @typedef {{ set(key: string): Promise<unknown>, get(keys: string[]): Promise<unknown>, close(): void }} Client */

export const SHAPE = /** @type {const} */ ({ masters: 3, replicas: 1, nodeTimeout: 5000, version: '7.2' });
const KEYS_PER_MASTER = 600;

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const ignore = () => undefined;

/** @satisfies {Record<string, (cluster: Cluster) => Promise<unknown>>} */
export const OPERATIONS = {
  'crash of a master': async (cluster) => {
    await cluster.nodeForSlot(0).kill();
    await cluster.waitFor('ok');
  },
  'crash of a replica': async (cluster) => {
    await cluster.replicas[0]?.kill();
    await cluster.waitFor('ok');
  },
  'graceful failover': (cluster) => cluster.failover(cluster.nodeForSlot(0)),
  'migrate a slot': (cluster) => cluster.migrateSlot({ slot: 0, to: cluster.nodeForSlot(8000) }),
  'scale out': async (cluster) => {
    await cluster.addNode();
    await cluster.waitFor('ok');
    await cluster.rebalance();
  },
  'scale in': (cluster) => cluster.removeNode(cluster.nodeForSlot(0)),
  'replace all nodes': (cluster) => cluster.rollingReplace(),
};

/** @satisfies {Record<string, (cluster: Cluster) => Client | Promise<Client>>} */
export const CLIENTS = {
  ioredis: ({ seeds }) => {
    const redis = new IoRedis(seeds).on('error', ignore);
    // ioredis does not handle the rejection of its own ASKING, as when a new slot map makes it disconnect from a master without slots.
    redis.on('+node', (node) => {
      const asking = node.asking.bind(node);
      Object.assign(node, { asking: () => asking().catch(ignore) });
    });
    return {
      set: (key) => redis.set(key, 'v'),
      get: (keys) => redis.mget(keys),
      close: () => redis.disconnect(),
    };
  },
  'node-redis': async ({ rootNodes }) => {
    const redis = await createCluster({ rootNodes }).on('error', ignore).connect();
    return {
      set: (key) => redis.set(key, 'v'),
      get: (keys) => redis.mGet(keys),
      close: () => redis.destroy(),
    };
  },
};

/** @typedef {{ operation: keyof typeof OPERATIONS, client: keyof typeof CLIENTS, ignoredError?: string }} Cell */

/**
 * For each master, one user writes single keys and another reads twenty at once.
 * @param {Cluster} cluster @param {typeof keysForSlot} keysFor @param {Cell} cell
 * @returns {Promise<Record<string, boolean>>}
 */
export async function observe(cluster, keysFor, { operation, client, ignoredError }) {
  const groups = cluster.masters.map((master) => ({
    master,
    keys: keysFor(master.slots[0]?.[0] ?? 0, KEYS_PER_MASTER),
  }));
  for (const { master, keys } of groups) await master.command('MSET', ...keys.flatMap((key) => [key, 'v']));
  await cluster.waitFor('in-sync');
  const redis = await CLIENTS[client](cluster);
  for (const { keys } of groups) await redis.get(keys.slice(0, 1));

  const seen = { failed: false, waitedASecond: false };
  const pauseMs = /crash|replace/.test(operation) ? 50 : 1;
  let isRunning = true;
  /** @param {(turn: number) => Promise<unknown>} request */
  const user = async (request) => {
    for (let turn = 0; isRunning; turn++) {
      const timer = setTimeout(() => Object.assign(seen, { waitedASecond: true }), 1000);
      const hasFailed = await request(turn).then(
        () => false,
        (error) => error.message !== ignoredError,
      );
      clearTimeout(timer);
      seen.failed ||= hasFailed;
      await sleep(hasFailed ? 50 : pauseMs);
    }
  };
  const users = groups.flatMap(({ keys }) => [
    user((turn) => redis.set(keys[(turn * 37) % keys.length] ?? '')),
    user(() => redis.get(keys.filter((_, index) => index % (keys.length / 20) === 0))),
  ]);
  try {
    await sleep(50);
    await OPERATIONS[operation](cluster);
    await sleep(200);
  } finally {
    isRunning = false;
    await Promise.all(users);
    redis.close();
  }
  // The statistics of a removed node are gone.
  if (!groups.every(({ master }) => cluster.nodes.some(({ id }) => id === master.id))) return seen;
  const errors = await Promise.all(
    cluster.nodes.map((node) => node.command('INFO', 'errorstats').catch(ignore)),
  );
  return { ...seen, halfMovedSlot: /errorstat_(ASK|TRYAGAIN)/.test(errors.join()) };
}
