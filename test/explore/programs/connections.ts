/** Programs that rely on their connection, or on what a node keeps for it. */
import assert from 'node:assert/strict';
import { sleep } from '../../interception/virtual-time/helpers.js';
import { withRetries } from '../support.js';
import { type BuggyProgram, connect } from './program.js';

export const CONNECTION_PROGRAMS: BuggyProgram[] = [
  {
    name: 'EVALSHA without a fallback',
    cause: 'missing-script',
    remedy: /with EVAL/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      const script = `return redis.call('SET', KEYS[1], 'on')`;
      const sha = String(await redis.script('LOAD', script));
      await context.withFaults(() =>
        redis
          .evalsha(sha, 1, 'flag')
          .catch((error) => (isCorrected ? redis.eval(script, 1, 'flag') : Promise.reject(error))),
      );
    },
  },
  {
    name: 'a cache that Pub/Sub invalidates',
    cause: 'lost-message',
    remedy: /reload the state/,
    async run(context, isCorrected) {
      const [subscriber, publisher] = [await connect(context), await connect(context)];
      const cache = new Map([['price', 10]]);
      subscriber.on('message', (_, key) => cache.delete(key));
      if (isCorrected) subscriber.on('ready', () => cache.clear());
      await subscriber.subscribe('stale');
      await context.withFaults(() => publisher.publish('stale', 'price'));
      await sleep(5000);
      assert.ok(!cache.has('price'), 'the old price is still served');
    },
  },
  {
    name: 'a client without a socket timeout',
    cause: 'silent-connection',
    remedy: /socketTimeout/,
    async run(context, isCorrected) {
      const redis = await connect(context, { socketTimeout: isCorrected ? 15_000 : undefined });
      await context.withFaults(() => redis.set('seen', 1));
    },
  },
  {
    name: 'a client that stops reconnecting',
    cause: 'no-reconnect',
    remedy: /without a limit/,
    async run(context, isCorrected) {
      const redis = await connect(context, {
        commandTimeout: 60_000,
        retryStrategy: (attempt) => (isCorrected || attempt < 4 ? 1000 : null),
      });
      await context.withFaults(() => redis.set('seen', 1).catch(() => undefined));
      await redis.set('seen', 2);
    },
  },
  {
    name: 'a request whose retries run out',
    cause: 'outage',
    remedy: /Retry for longer/,
    async run(context, isCorrected) {
      const redis = await connect(context, { maxRetriesPerRequest: isCorrected ? 50 : 3 });
      await context.withFaults(() => redis.set('seen', 1));
    },
  },
  {
    name: 'a command timeout that reaches the caller',
    cause: 'timeout',
    remedy: /Catch the error/,
    async run(context, isCorrected) {
      const redis = await connect(context, { commandTimeout: 5000 });
      const save = () => redis.set('seen', 1);
      await context.withFaults(() => (isCorrected ? withRetries(save) : save()));
    },
  },
  {
    name: 'a heartbeat that nobody awaits',
    cause: 'unhandled-error',
    remedy: /catch every command/,
    async run(context, isCorrected) {
      const redis = await connect(context, { commandTimeout: 5000 });
      await context.withFaults(async () => {
        const beat = redis.set('alive', 1).then(() => undefined);
        if (isCorrected) beat.catch(() => undefined);
        await sleep(30_000);
      });
    },
  },
  {
    name: 'a pipeline whose results are ignored',
    cause: 'connection-error',
    remedy: /Check every result/,
    async run(context, isCorrected) {
      const redis = await connect(context, { maxRetriesPerRequest: 0 });
      await context.withFaults(async () => {
        for (;;) {
          const results = await redis.pipeline().set('profile', 'ada').exec();
          if (!isCorrected || results?.every(([error]) => error === null)) return;
        }
      });
      await sleep(5000);
      assert.equal(await redis.get('profile'), 'ada');
    },
  },
  {
    name: 'a worker whose loop ends at an error',
    cause: 'connection-error',
    remedy: /send it again after each reconnect/,
    async run(context, isCorrected) {
      const worker = await connect(context, { maxRetriesPerRequest: 0, socketTimeout: 3_600_000 });
      const done: unknown[] = [];
      const take = async () => done.push(await worker.blpop('jobs', 0));
      let isRunning = true;
      context.defer(() => {
        isRunning = false;
      });
      (async () => {
        while (isRunning) await (isCorrected ? take().catch(() => sleep(100)) : take());
      })().catch(() => undefined);
      await context.server.whenBlocked('jobs');
      await context.withFaults(() => sleep(1));
      await sleep(15_000);
      await context.server.primary.command('RPUSH', 'jobs', 'mail');
      await sleep(100);
      assert.equal(done.length, 1);
    },
  },
];
