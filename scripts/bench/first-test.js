/**
 * Makes one measurement in a process that has loaded nothing else, and prints the CPU time of each step in ms, as
 * JSON.
 */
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

async function firstTest() {
  const cluster = await step('start', async () => (await library()).startCluster(3, 1));
  const master = () => cluster.nodeForKey('session');
  await master().command('SET', 'session', 'old');
  await step('reset', () => cluster.reset());
  await master().command('SET', 'session', 'token', 'EX', 1800, 'NX');
  await cluster.waitFor('in-sync');
  await step('failover', async () => {
    await master().kill();
    await cluster.waitFor('ok');
  });
  if ((await master().command('GET', 'session')) !== 'token') throw new Error('the key is lost');
  await step('advance', () => cluster.advance('30m'));
  if ((await master().command('GET', 'session')) !== null) throw new Error('the key did not expire');
  await cluster.stop();
}

async function rebalance() {
  const cluster = await (await library()).startCluster(3, 1);
  for (let index = 0; index < 1000; index++)
    await cluster.nodeForKey(`key:${index}`).command('SET', `key:${index}`, index);
  const added = await cluster.addNode();
  await step('rebalance', () => cluster.rebalance());
  if ((await added.command('DBSIZE')) === 0) throw new Error('no key has moved');
  await cluster.stop();
}

if (subject === 'ioredis') await step('unit', () => import('ioredis'));
else if (subject === 'cluster') await step('all', firstTest);
else if (subject === 'rebalance') await rebalance();
else await (await step('server', async () => (await library()).startServer())).stop();
process.stdout.write(JSON.stringify(costs));
