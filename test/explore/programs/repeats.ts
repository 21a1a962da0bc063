/** Programs that do not expect a command to be sent again. */
import assert from 'node:assert/strict';
import { withRetries } from '../support.js';
import { type BuggyProgram, connect } from './program.js';

const once = (body: string) => `if redis.call('SADD', KEYS[2], ARGV[1]) == 1 then ${body} end`;
const ADD_FIVE = `redis.call('SET', KEYS[1], (redis.call('GET', KEYS[1]) or 0) + 5)`;
const FIRST_DUE = `local id = redis.call('ZRANGE', KEYS[1], 0, 0)[1]`;

export const RETRY_PROGRAMS: BuggyProgram[] = [
  {
    name: 'a counter',
    cause: 'ran-twice',
    remedy: /idempotent/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      await context.withFaults(() =>
        isCorrected
          ? redis.eval(once(`redis.call('INCR', KEYS[1])`), 2, 'sold', 'orders', 7)
          : redis.incr('sold'),
      );
      assert.equal(await redis.get('sold'), '1');
    },
  },
  {
    name: 'a log in a transaction',
    cause: 'ran-twice',
    remedy: /idempotent/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      const pay = () => {
        const transaction = redis.multi().set('state', 'paid');
        if (isCorrected)
          transaction.eval(once(`redis.call('RPUSH', KEYS[1], 'paid')`), 2, 'log', 'logged', 7);
        else transaction.rpush('log', 'paid');
        return transaction.exec();
      };
      await context.withFaults(() => withRetries(pay));
      assert.equal(await redis.llen('log'), 1);
    },
  },
  {
    name: 'a balance that a script adds to',
    cause: 'ran-twice',
    remedy: /idempotent/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      await context.withFaults(() =>
        redis.eval(isCorrected ? once(ADD_FIVE) : ADD_FIVE, 2, 'balance', 'paid', 7),
      );
      assert.equal(await redis.get('balance'), '5');
    },
  },
  {
    name: 'a lock',
    cause: 'retry-saw-own-write',
    remedy: /unique token/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      const isHeld = await context.withFaults(
        async () =>
          (await redis.set('lock', 'mine', 'EX', 3600, 'NX')) === 'OK' ||
          (isCorrected && (await redis.get('lock')) === 'mine'),
      );
      assert.ok(isHeld, 'a free lock was refused');
    },
  },
  {
    name: 'a voucher that DEL redeems',
    cause: 'retry-saw-own-write',
    remedy: /record who made the change/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      const redeem = `if redis.call('DEL', KEYS[1]) == 1 then redis.call('SADD', KEYS[2], ARGV[1]) end return redis.call('SISMEMBER', KEYS[2], ARGV[1])`;
      await redis.set('voucher', 'unused');
      const redeemed = await context.withFaults(() =>
        isCorrected ? redis.eval(redeem, 2, 'voucher', 'redeemers', 'ada') : redis.del('voucher'),
      );
      assert.equal(redeemed, 1);
    },
  },
  {
    name: 'a work list',
    cause: 'lost-result',
    remedy: /processing list/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      await redis.rpush('jobs', 'resize');
      const job = await context.withFaults(async () => {
        if (!isCorrected) return await redis.lpop('jobs');
        await redis.lmove('jobs', 'active', 'LEFT', 'RIGHT');
        return await redis.lindex('active', 0);
      });
      assert.equal(job, 'resize');
    },
  },
  {
    name: 'a schedule that a script takes from',
    cause: 'lost-result',
    remedy: /until it is processed/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      const take = isCorrected
        ? `${FIRST_DUE} if id then redis.call('ZREM', KEYS[1], id) redis.call('RPUSH', KEYS[2], id) end return redis.call('LINDEX', KEYS[2], 0)`
        : `${FIRST_DUE} if id then redis.call('ZREM', KEYS[1], id) end return id`;
      await redis.zadd('due', 1, 'reminder');
      assert.equal(await context.withFaults(() => redis.eval(take, 2, 'due', 'active')), 'reminder');
    },
  },
  {
    name: 'a stream consumer',
    cause: 'lost-result',
    remedy: /pending entries/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      await redis.xgroup('CREATE', 'orders', 'billing', '$', 'MKSTREAM');
      await redis.xadd('orders', '1-1', 'item', 'book');
      const read = (from: string) =>
        redis.xreadgroup('GROUP', 'billing', 'worker', 'STREAMS', 'orders', from);
      const streams = await context.withFaults(
        async () => (await read('>')) ?? (isCorrected ? read('0') : null),
      );
      assert.ok(JSON.stringify(streams).includes('book'), 'the order was not billed');
    },
  },
];
