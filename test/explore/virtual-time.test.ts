import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { Redis } from 'ioredis';
import { describe, expect, it } from 'vitest';
import { explore, startServer } from '../../src/index.js';
import { sleep } from '../interception/virtual-time/helpers.js';
import { SLOW } from '../support/slow.js';
import { failureOf, scenarioOf, virtualTimeOptions, withRetries } from './support.js';

const set = (redis: Redis) => redis.set('a', 1);
const BACKOFF = { retryStrategy: () => 2000 };

describe('explore() with faults that take time', () => {
  it('finds a client that gives up during an outage, and passes one that keeps trying', SLOW, async () => {
    const scenario = (options: object) => scenarioOf((redis) => set(redis).catch(() => null), set, options);
    const threeTimes = { retryStrategy: (attempt: number) => (attempt > 3 ? null : 500) };
    const { findings } = await failureOf(explore(virtualTimeOptions('outage'), scenario(threeTimes)));
    expect(findings).toMatchObject([{ cause: 'no-reconnect' }]);
    await explore({ ...virtualTimeOptions('outage'), outageFor: '1s' }, scenario(threeTimes));
    await explore(virtualTimeOptions('outage'), scenario(BACKOFF));
  });

  it('finds a retry after a timeout whose first attempt had run', SLOW, async () => {
    const scenario = scenarioOf(
      (redis) => withRetries(() => redis.incr('n')),
      (_, n) => assert.equal(n, 1),
      { commandTimeout: 5000 },
    );
    const { findings } = await failureOf(explore(virtualTimeOptions('late-reply'), scenario));
    expect(findings).toMatchObject([
      { title: 'INCR n ran twice', source: expect.stringContaining('virtual-time.test.ts') },
    ]);
    await explore({ ...virtualTimeOptions('late-reply'), delayFor: '4s' }, scenario);
  });

  it('finds a client that waits forever on a silent connection, and passes one with a socket timeout', async () => {
    const { findings } = await failureOf(explore(virtualTimeOptions('silent-connection'), scenarioOf(set)));
    expect(findings).toMatchObject([{ cause: 'silent-connection', error: { code: 'TIMEOUT' } }]);
    expect(String(findings[0]?.error)).toContain('pending timers: none');
    await explore(
      virtualTimeOptions('silent-connection'),
      scenarioOf(set, undefined, { socketTimeout: 3000 }),
    );
  });
});

it(
  'explore() reports an unhandled rejection from a virtual timer as a finding of the run that set the timer',
  SLOW,
  async () => {
    const scenario = scenarioOf(
      async (redis) => {
        setTimeout(() => void redis.expire('lock', 60), 20_000);
        await sleep(30_000);
      },
      undefined,
      { commandTimeout: 1000 },
    );
    const { findings } = await failureOf(explore(virtualTimeOptions('late-reply'), scenario));
    expect(findings).toMatchObject([{ accept: [{ cause: 'unhandled-error', error: 'Command timed out' }] }]);
  },
);

it('explore() injects faults into a module-level client that each run connects', SLOW, async () => {
  const first = await startServer();
  const { port, url } = first;
  await first.stop();
  const shared = new Redis(url, { lazyConnect: true, ...BACKOFF }).on('error', () => undefined);
  const { findings } = await failureOf(
    explore({ ...virtualTimeOptions('lost-reply'), port }, async ({ withFaults, defer }) => {
      await shared.connect();
      defer(() => shared.disconnect());
      assert.equal(await withFaults(() => shared.incr('n')), 1);
    }),
  );
  expect(findings).toMatchObject([{ title: 'INCR n ran twice' }]);
});

it('a blocking command in explore() times out on time, although another command waits behind it', async () => {
  const scenario = scenarioOf(set, async (redis) => {
    const startMs = Date.now();
    assert.deepEqual(await Promise.all([redis.blpop('jobs', 0.2), set(redis)]), [null, 'OK']);
    // Redis 7.0 took 300 ms, because it notices the timeout at its next tick.
    assert.ok(Date.now() - startMs <= 300);
  });
  await explore(virtualTimeOptions('lost-request'), scenario);
});

it('the fault false-recovery ends even while a client reconnects without a pause', SLOW, async () => {
  const { coverage } = await explore(
    { ...virtualTimeOptions('false-recovery'), outageFor: '1s' },
    async (context) => {
      const open = () => connect(context.server.port, context.server.host).on('close', reopen).resume();
      const reopen = (): void => {
        socket = open();
      };
      let socket = open();
      context.defer(() => socket.off('close', reopen).destroy());
      await scenarioOf(set, undefined, BACKOFF)(context);
    },
  );
  expect(coverage.complete).toBe(true);
});

it('a lock expires in explore() even while a client polls for it without sleeping', SLOW, async () => {
  const scenario = scenarioOf(async (redis) => {
    while ((await redis.set('lock', 1, 'PX', 300, 'NX')) === null);
  });
  expect((await explore(virtualTimeOptions('lost-reply'), scenario)).coverage.complete).toBe(true);
});
