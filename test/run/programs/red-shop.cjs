// @ts-nocheck: it runs in a project that has the installed package.
// An application with a kept client and a worker that never rests, and its tests. The last one has a wrong assumption.
const assert = require('node:assert/strict');
const crypto = require('node:crypto');
const { appendFileSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { Cluster } = require('ioredis');

const record = (what, replies) => appendFileSync('replies.txt', `${what} ${JSON.stringify(replies)}\n`);

exports.startShop = (seeds) => {
  const [redis, reader] = [0, 1].map(() => new Cluster(seeds).on('error', () => undefined));
  const shop = { redis, handled: [], isOpen: true };
  const work = async () => {
    while (shop.isOpen) {
      try {
        const reply = await reader.xreadgroup('GROUP', 'g', 'c', 'BLOCK', 500, 'STREAMS', 'orders', '>');
        if (reply !== null) shop.handled.push([reply, Date.now()]);
      } catch {
        await sleep(20);
        await reader.xgroup('CREATE', 'orders', 'g', '0', 'MKSTREAM').catch(() => undefined);
      }
    }
  };
  void work();
  const heartbeat = setInterval(() => redis.incr('beats').catch(() => undefined), 300);
  shop.stop = () => {
    shop.isOpen = false;
    clearInterval(heartbeat);
    redis.disconnect();
    reader.disconnect();
  };
  return shop;
};

exports.logIn = async (shop) => {
  shop.user = crypto.randomUUID();
  await shop.redis.set(shop.user, Date.now(), 'EX', 3600);
};

exports.tests = Object.entries({
  async 'counts visits through a failover'(cluster, { redis }) {
    const replies = [];
    const visits = (async () => {
      for (let visit = 0; visit < 40; visit++) {
        replies.push([await redis.incr('visits').catch(() => 'failed'), Date.now()]);
        await sleep(100 * Math.random());
      }
    })();
    await sleep(200);
    await cluster.nodeForKey('visits').kill();
    await cluster.waitFor('ok');
    await visits;
    record('failover', replies);
  },

  async 'gets two replies in the order of their commands'(_cluster, { redis, user, handled }) {
    const order = [];
    for (let round = 0; round < 30; round++)
      await Promise.all(['a', 'b'].map((key) => redis.incr(key).then(() => order.push(key))));
    await redis.xadd('orders', '*', 'user', user);
    await sleep(1000);
    record('order', [
      order.join(''),
      await redis.get(user),
      await redis.pttl(user),
      await redis.get('beats'),
      handled,
    ]);
    assert.equal(order.join(''), 'ab'.repeat(30));
  },
});
