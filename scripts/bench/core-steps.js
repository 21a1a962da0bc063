/** Prints the median cost of the steps of a failover test, on six warm nodes beside a kept ioredis client, in ms as JSON. */
import { pathToFileURL } from 'node:url';
import { Cluster } from 'ioredis';

const WARM_UPS = 5;
const ROUNDS = 21;
const SLOT = 5;

/** @type {typeof import('../../src/index.js')} */
const { keyForSlot, startCluster } = await import(pathToFileURL(process.argv[2] ?? '').href);
/** @type {Record<string, number[]>} */
const samples = {};

/** @param {string} name @param {number} ms */
function add(name, ms) {
  samples[name] = [...(samples[name] ?? []), ms];
}

/** @param {string} name @param {() => Promise<unknown>} work @returns the wall time. */
async function step(name, work) {
  const [cpu, startMs] = [process.cpuUsage(), performance.now()];
  await work();
  const { user, system } = process.cpuUsage(cpu);
  add(name, (user + system) / 1000);
  return performance.now() - startMs;
}

for (let seed = 1; seed <= WARM_UPS + ROUNDS; seed++) {
  const cluster = await startCluster(3, 1, { seed });
  const redis = new Cluster(cluster.seeds).on('error', () => undefined);
  await redis.set(keyForSlot(SLOT), 'a');
  await cluster.waitFor('in-sync');
  await cluster.nodeForSlot(SLOT).kill();
  await step("waitFor('ok') through a failover", () => cluster.waitFor('ok'));
  await step("advance('31m')", () => cluster.advance('31m'));
  add('reset() after a failover, wall time', await step('reset() after a failover', () => cluster.reset()));
  const master = cluster.nodeForSlot(SLOT);
  await master.kill();
  const isReplaced = async () => cluster.nodeForSlot(SLOT).id !== master.id;
  await step('waitFor(function) through a failover', () => cluster.waitFor(isReplaced));
  redis.disconnect();
  await cluster.stop();
}
const medians = Object.entries(samples).map(([name, all]) => [
  name,
  all.slice(WARM_UPS).sort((a, b) => a - b)[ROUNDS >> 1],
]);
process.stdout.write(JSON.stringify(Object.fromEntries(medians)));
