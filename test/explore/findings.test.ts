import assert from 'node:assert/strict';
import type { Redis } from 'ioredis';
import { createClient } from 'redis';
import { expect, it } from 'vitest';
import { type ExploreServerContext, explore } from '../../src/index.js';
import { SLOW } from '../support/slow.js';
import { captureSummaries, failureOf, retrying, scenarioOf, virtual } from './support.js';

type Task = (redis: Redis) => Promise<unknown>;

captureSummaries();

it('reports the repeat behind an accepted one in its pipeline', SLOW, async () => {
  const scenario = scenarioOf(
    (redis) => redis.pipeline().incr('views').incr('money').exec(),
    async (redis) => {
      assert.equal(await redis.get('views'), '1');
      assert.equal(await redis.get('money'), '1');
    },
  );
  const options = virtual('lost-reply');
  const { findings: first } = await failureOf(explore(options, scenario));
  const accept = first[0]?.accept ?? [];
  const { findings: second } = await failureOf(explore({ ...options, accept }, scenario));
  const both = [...first, ...second];
  expect(both.map(({ title }) => title)).toEqual(['INCR views ran twice', 'INCR money ran twice']);
  await explore({ ...options, accept: both.flatMap((one) => one.accept) }, scenario);
});

it.each<[string, Task]>([
  ['EXECABORT Transaction discarded', (redis) => redis.multi().del('k').exec()],
  ['OOM command not allowed', (redis) => redis.eval(`#!lua\nreturn redis.call('DEL', KEYS[1])`, 1, 'k')],
])('finds a deletion that a full node refuses with %s', async (error, task) => {
  const { findings, message } = await failureOf(explore(virtual('out-of-memory'), scenarioOf(task)));
  expect(findings).toMatchObject([{ cause: 'error-reply', remedy: expect.stringContaining('maxmemory') }]);
  expect(message).toContain(error);
});

const REMOVE = `if redis.call('DEL', 'k') == 0 then return 0 end redis.call('SET', 'left', 0) return 7`;

it.each<[string, string, string, Task]>([
  ['GETDEL', 'lost-result', 'read it first', (redis) => redis.getdel('k')],
  ['GETSET', 'retry-saw-own-write', 'store the old value', (redis) => redis.getset('k', 0)],
  ['SET GET', 'retry-saw-own-write', 'store the old value', (redis) => redis.set('k', 0, 'GET')],
  ['a script that removes', 'retry-saw-own-write', 'nothing changed', (redis) => redis.eval(REMOVE, 0)],
])('has a remedy that fits %s', async (_, cause, remedy, task) => {
  const scenario = scenarioOf(async (redis) => {
    await redis.set('k', 7);
    assert.equal(Number(await task(redis)), 7);
  });
  const { findings } = await failureOf(explore(virtual('lost-reply'), scenario));
  expect(findings).toMatchObject([{ cause, remedy: expect.stringContaining(remedy) }]);
});

it('counts unanswered commands that break one assertion once', SLOW, async () => {
  const scenario = scenarioOf(
    (redis) =>
      redis
        .incr('k')
        .then(() => redis.expire('k', 60))
        .catch(() => undefined),
    async (redis) => assert.notEqual(await redis.ttl('k'), -1),
    { maxRetriesPerRequest: 0 },
  );
  const options = virtual('lost-request', 'lost-reply');
  const { findings } = await failureOf(explore(options, scenario));
  expect(findings).toMatchObject([{ cause: 'connection-error', schedules: 2 }]);
  await explore({ ...options, accept: findings[0]?.accept ?? [] }, scenario);
});

it('says that a retry ran in another database', SLOW, async () => {
  const scenario = async ({ server, withFaults, defer }: ExploreServerContext) => {
    const redis = createClient({ url: server.url }).on('error', () => undefined);
    defer(() => redis.destroy());
    await redis.connect();
    // The client does not repeat a raw SELECT when it reconnects.
    await redis.sendCommand(['SELECT', '2']);
    await withFaults(() => retrying(() => redis.set('k', 1)));
    assert.ok((await redis.info('keyspace')).includes('db2'));
  };
  const { message } = await failureOf(explore(virtual('lost-request'), scenario));
  expect(message).toContain('SET k 1 ran in database 0, and without faults in database 2');
});
