/** Programs that do not expect anything to happen between two of their commands. */
import assert from 'node:assert/strict';
import type { Redis } from 'ioredis';
import { sleep } from '../../interception/virtual-time/helpers.js';
import { withRetries } from '../support.js';
import { type BuggyProgram, connect } from './program.js';

async function addTag(redis: Redis, tag: string, isCorrected: boolean) {
  if (isCorrected) await redis.sadd('tags', tag);
  else await redis.set('tags', `${(await redis.get('tags')) ?? ''}${tag}`);
}

async function tagCount(redis: Redis, isCorrected: boolean) {
  return isCorrected ? await redis.scard('tags') : (await redis.get('tags'))?.length;
}

export const RACE_PROGRAMS: BuggyProgram[] = [
  {
    name: 'an update by two clients',
    cause: 'race',
    remedy: /atomic/,
    async run(context, isCorrected) {
      const [one, other] = [await connect(context), await connect(context)];
      await context.withFaults(() =>
        Promise.all([addTag(one, 'a', isCorrected), addTag(other, 'b', isCorrected)]),
      );
      assert.equal(await tagCount(one, isCorrected), 2);
    },
  },
  {
    name: 'an update by two requests on one client',
    cause: 'race',
    remedy: /atomic/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      const later = () => sleep(20).then(() => addTag(redis, 'b', isCorrected));
      await context.withFaults(() => Promise.all([addTag(redis, 'a', isCorrected), later()]));
      assert.equal(await tagCount(redis, isCorrected), 2);
    },
  },
  {
    name: 'a cache that is filled from a slow database',
    cause: 'race',
    remedy: /SET NX/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      let row = 'old';
      const show = async () => {
        if ((await redis.get('price')) !== null) return;
        const value = row;
        await sleep(5);
        await (isCorrected ? redis.set('price', value, 'NX') : redis.set('price', value));
      };
      const edit = async () => {
        await sleep(20);
        row = 'new';
        await (isCorrected ? redis.set('price', row) : redis.del('price'));
      };
      await context.withFaults(() => Promise.all([show(), edit()]));
      assert.notEqual(await redis.get('price'), 'old');
    },
  },
  {
    name: 'a name that is checked and then taken',
    cause: 'race',
    remedy: /atomic/,
    async run(context, isCorrected) {
      const register = async (redis: Redis, user: string) => {
        if (!isCorrected)
          return (await redis.exists('name:ada')) === 0 && (await redis.set('name:ada', user)) === 'OK';
        await redis.set('name:ada', user, 'NX');
        return (await redis.get('name:ada')) === user;
      };
      const [one, other] = [await connect(context), await connect(context)];
      const outcomes = await context.withFaults(() =>
        Promise.all([register(one, 'a'), register(other, 'b')]),
      );
      assert.equal(outcomes.filter(Boolean).length, 1);
    },
  },
  {
    name: 'WATCH on a client that reconnects',
    cause: 'lost-watch',
    remedy: /one script/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      const swap = `if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) end`;
      await redis.set('seat', 'free');
      if (!isCorrected) await redis.watch('seat');
      await context.server.primary.command('SET', 'seat', 'grace');
      await context.withFaults(() =>
        isCorrected
          ? redis.eval(swap, 1, 'seat', 'free', 'ada')
          : withRetries(() => redis.multi().set('seat', 'ada').exec()),
      );
      assert.equal(await redis.get('seat'), 'grace');
    },
  },
  {
    name: 'a window that gets its TTL only once',
    cause: 'stalled',
    remedy: /Set the TTL/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      const remember = async (page: string) => {
        if (!isCorrected && (await redis.exists('pages'))) await redis.sadd('pages', page);
        else await withRetries(() => redis.multi().sadd('pages', page).expire('pages', 30).exec());
      };
      await remember('home');
      await context.withFaults(() => remember('cart'));
      assert.notEqual(await redis.ttl('pages'), -1);
    },
  },
  {
    name: 'a session that is checked and then read',
    cause: 'stalled',
    remedy: /Handle the missing key/,
    async run(context, isCorrected) {
      const redis = await connect(context);
      await redis.set('session:7', 'ada', 'EX', 86_400);
      await context.withFaults(async () => {
        if (!(await redis.exists('session:7'))) return 'GUEST';
        const name = await redis.get('session:7');
        return (isCorrected ? (name ?? 'guest') : (name as string)).toUpperCase();
      });
    },
  },
  {
    name: 'a lease that is not checked again',
    cause: 'stalled',
    remedy: /still hold a lease/,
    async run(context, isCorrected) {
      const send = `if redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('EXISTS', KEYS[2]) == 0 then redis.call('SADD', KEYS[2], ARGV[1]) end`;
      const work = async (redis: Redis, name: string) => {
        await redis.set('lock', name, 'EX', 50, 'NX');
        if ((await redis.get('lock')) !== name || (await redis.exists('senders'))) return;
        await (isCorrected ? redis.eval(send, 2, 'lock', 'senders', name) : redis.sadd('senders', name));
      };
      const [one, other] = [await connect(context), await connect(context)];
      await context.withFaults(() => Promise.all([work(one, 'a'), work(other, 'b')]));
      assert.ok((await one.scard('senders')) <= 1, 'two workers sent the invoice');
    },
  },
];
