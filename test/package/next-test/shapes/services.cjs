// @ts-nocheck: it runs in a project that has the installed package.
/** The clients that stay active throughout a file. Each resolves to `{ check, stop }`, and each step calls `check`. */
const assert = require('node:assert/strict');
const { once } = require('node:events');

const POLL_MS = 10_000;
/** Only a test that advances the clock reaches the job. */
const JOB_DELAY_MS = 900_000;
const [DELAYED, CLAIMS] = ['service:delayed{a}', 'service:claims{a}'];
const CLAIM = `
  if redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, ARGV[1]) == 0 then return 0 end
  return redis.call('RPUSH', KEYS[2], ARGV[2])`;

function connect(node) {
  return new (require('ioredis').Redis)(node.url);
}

/** Polls for a delayed job. The data must never show a claim whose reply the worker has not received. */
exports.worker = async (node, { hasVirtualHooks }) => {
  const redis = connect(node);
  const received = new Set();
  let polls = 0;
  await redis.zadd(DELAYED, Date.now() + JOB_DELAY_MS, 'report');
  const timer = setInterval(async () => {
    const token = `poll${++polls}`;
    if (await redis.eval(CLAIM, 2, DELAYED, CLAIMS, Date.now(), token)) received.add(token);
  }, POLL_MS);
  return {
    async check(id) {
      if (hasVirtualHooks && id.startsWith('afterAll'))
        await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      const lost = (await redis.lrange(CLAIMS, 0, -1)).filter((token) => !received.has(token));
      assert.equal(lost.length, 0, `lost job: ${id} finds a claim that the worker has not received`);
    },
    async stop() {
      clearInterval(timer);
      await redis.quit();
    },
  };
};

/** Subscribes to a channel on which each step publishes from a script. Each message must arrive once. */
exports.subscriber = async (node) => {
  const messages = [];
  const redis = connect(node).on('message', (_channel, text) => messages.push(text));
  await redis.subscribe('steps');
  return {
    async check(id) {
      await node.command('EVAL', "redis.call('PUBLISH', 'steps', ARGV[1])", 0, id);
      while (!messages.includes(id)) await once(redis, 'message');
      const heard = messages.splice(0).join();
      assert.equal(heard, id, `repeated message: ${id} hears ${heard}`);
    },
    stop: () => redis.disconnect(),
  };
};
