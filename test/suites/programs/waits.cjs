// @ts-nocheck: it runs in a project that has the installed package.
// The order of timers, expiry and blocking commands. The waits are short, because Redis takes them in real time.
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { ask, connect, port, record } = require('./support.cjs');

record({
  async expiry() {
    await ask(port(), 'SET', 'short', 'kept', 'PX', 50);
    await ask(port(), 'SET', 'long', 'kept', 'EX', 3600);
    await sleep(60);
    return await ask(port(), 'MGET', 'short', 'long');
  },

  blockingTimeout: () => ask(port(), 'BLPOP', 'none', 0.05),

  async blockingWake() {
    const pushed = sleep(50).then(() => ask(port(), 'RPUSH', 'jobs', 'one'));
    return (await Promise.all([ask(port(), 'BLPOP', 'jobs', 3600), pushed]))[0];
  },

  async expiryEvent() {
    const redis = connect();
    await redis.config('SET', 'notify-keyspace-events', 'Ex');
    await redis.subscribe('__keyevent@0__:expired');
    const [[, key]] = await Promise.all([
      once(redis, 'message'),
      ask(port(), 'SET', 'session', 'a', 'PX', 50),
    ]);
    redis.disconnect();
    return key;
  },
});
