import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../../src/index.js';
import { needs, redisServer } from '../../support/needs.js';

async function checkReplies(options: { engine?: string }) {
  await using server = await startServer(options);
  const redis = new Redis(server.url);
  onTestFinished(() => redis.disconnect());
  const recorded = () => server.kit.clients.latestOf(server.primary);
  await redis
    .pipeline()
    .set('long', 'x'.repeat(20_000))
    .get('long')
    .incr('long')
    .incr('count')
    .get('none')
    .config('GET', 'requirepass')
    .acl('GENPASS')
    .acl('SETUSER', 'app', '#hunter2')
    .exec();
  expect(
    recorded()
      .slice(-8)
      .map(({ reply, error }) => [reply, error]),
  ).toEqual([
    ['OK', null],
    [`"${'x'.repeat(160)}..."`, null],
    ['ERR value is not an integer or out of range', 'ERR'],
    ['(integer) 1', null],
    ['(nil)', null],
    ['(2 elements)', null],
    ['(redacted)', null],
    ['ERR', 'ERR'],
  ]);

  await redis.multi().lpush('count', 'a').exec();
  expect(recorded().map(({ error }) => error)).toContain('WRONGTYPE');

  const popped = redis.blpop('jobs', 0);
  await server.whenBlocked();
  expect(recorded().at(-1)?.reply).toBeNull();
  await server.primary.command('RPUSH', 'jobs', 'a');
  await popped;
  expect(recorded().at(-1)?.reply).toBe('(2 elements)');
}

it('record() keeps each reply with its command, shortened and without secrets', () => checkReplies({}));

const real = redisServer();
it('record() keeps the same replies from a real server as from a built-in node', needs(real), () =>
  checkReplies({ engine: real.path }),
);
