// @ts-nocheck: it runs in a project that has the installed package.
// A suite with one test for each argument, such as cluster@a.invalid:7000,b.invalid:7000.
const assert = require('node:assert');
const { once } = require('node:events');
const { connect } = require('node:net');
const { Cluster, Redis } = require('ioredis');

const quiet = (client) => client.on('error', () => undefined);
const plain = (address) => quiet(new Redis({ ...address, retryStrategy: null }));
const clusterAt = (seeds) => quiet(new Cluster(seeds, { clusterRetryStrategy: (tries) => tries < 3 && 100 }));
const write = async (client) => {
  for (const key of 'abc') await client.set(key, '1');
};
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const TESTS = {
  server: (address) => write(plain(address)),
  cluster: (...seeds) => write(clusterAt(seeds)),
  sentinel: (...sentinels) =>
    write(quiet(new Redis({ sentinels, name: 'mymaster', sentinelRetryStrategy: null }))),
  async 'node-redis'(socket) {
    const options = { rootNodes: [{ socket }], defaults: { socket: { reconnectStrategy: false } } };
    await write(await quiet(require('redis').createCluster(options)).connect());
  },
  async password(address) {
    const options = { RESP: 2, password: 'in-code', socket: { ...address, reconnectStrategy: false } };
    await write(await quiet(require('redis').createClient(options)).connect());
  },
  async variables(...names) {
    for (const { host: name } of names)
      await write(quiet(new Redis(process.env[name], { retryStrategy: null })));
  },
  async announced(seed) {
    const slots = await clusterAt([seed]).cluster('SLOTS');
    assert(slots.some(([, , [, port]]) => port === seed.port));
  },
  json: (address) => plain(address).call('JSON.SET', 'a', '$', '1'),
  failing: (address) => assert.rejects(plain(address).ping()),
  async waiting(address) {
    await once(connect(address), 'connect');
    await sleep(2000);
  },
  async rest({ host, port }) {
    await write(plain({}));
    await (await fetch(`http://${host}:${port}`, { method: 'POST', body: '["flushall"]' })).text();
  },
};

void Promise.allSettled(
  process.argv.slice(2).map(async (argument) => {
    const [kind, list] = argument.split('@');
    const addresses = list.split(',').map((address) => address.split(':'));
    await TESTS[kind](...addresses.map(([host, port]) => ({ host, port: Number(port) })));
  }),
).then((outcomes) => {
  const failures = outcomes.filter(({ status }) => status === 'rejected');
  for (const { reason } of failures) process.stdout.write(`${reason.message}\n`);
  // Warnings are printed in a later tick.
  setImmediate(() => process.exit(failures.length === 0 ? 0 : 1));
});
