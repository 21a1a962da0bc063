/** One measurement of a topology in a process that has loaded nothing else. Prints CPU times in ms, or a count of bytes, as JSON. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

const [subject, entry = ''] = process.argv.slice(2);
/** @returns {Promise<typeof import('../../src/index.js')>} */
const library = () => import(pathToFileURL(entry).href);
/** @type {Record<string, number>} */
const costs = {};

/** @template Result @param {string} name @param {() => Promise<Result>} work */
async function step(name, work) {
  const before = process.cpuUsage();
  const result = await work();
  const { user, system } = process.cpuUsage(before);
  costs[name] = (user + system) / 1000;
  return result;
}

/** The built files name each module in a comment. */
function loadedSentinelBytes() {
  const modules = Object.keys(createRequire(import.meta.url).cache).flatMap((file) =>
    readFileSync(file, 'latin1').split(/^\/\/ (?=src\/)/m),
  );
  return modules.filter((text) => /^\S+\/sentinel\//.test(text)).join('').length;
}

async function start() {
  return subject === 'sentinel' ? (await library()).startSentinel() : (await library()).startCluster(3, 1);
}

/** @param {Awaited<ReturnType<typeof start>>} deployment */
async function failOver(deployment) {
  await deployment.nodes[0]?.kill();
  await deployment.waitFor('ok');
}

const deployment = await step('start', start);
const [primary] = deployment.nodes;
if (primary?.role !== 'master') throw new Error('the first node is not a primary');
await step('connect', async () => {
  await primary.command('CLIENT', 'SETNAME', 'application');
  await primary.command('INFO');
});
await step('failover', () => failOver(deployment));
await deployment.stop();
// V8 optimizes the code in background threads during the next few rounds.
for (let round = 2; round <= 5; round++) {
  const next = await start();
  await step('latest', () => failOver(next));
  costs['costliest'] = Math.max(costs['costliest'] ?? 0, costs['latest'] ?? 0);
  await next.stop();
}
costs['sentinelBytes'] = loadedSentinelBytes();
process.stdout.write(JSON.stringify(costs));
