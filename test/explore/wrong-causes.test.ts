import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { describe, expect, it } from 'vitest';
import { type ExploreSentinelContext, type ExploreServerContext, explore } from '../../src/index.js';
import { SLOW } from '../support/slow.js';
import { connect } from './programs/program.js';
import { ioredisOf, ON_SENTINEL } from './sentinel-support.js';
import { captureSummaries, failureOf, retrying, virtual } from './support.js';

captureSummaries();

const ignore = () => undefined;
const LOSSES = virtual('lost-request', 'lost-reply');

describe('a SELECT that the client does not repeat', SLOW, () => {
  it.each(['retried', 'dropped', 'in a transaction'])('is the cause if the read is %s', async (how) => {
    const scenario = async ({ server, withFaults, defer }: ExploreServerContext) => {
      const redis = await createClient({ url: server.url }).on('error', ignore).connect();
      defer(() => redis.destroy());
      await redis.sendCommand(['SELECT', '2']);
      await redis.set('a', 1);
      const read = () => (how === 'in a transaction' ? redis.multi().get('b').exec() : redis.get('b'));
      await withFaults(() => (how === 'dropped' ? read().catch(ignore) : retrying(read)));
      assert.equal(await redis.get('a'), '1');
    };
    const { findings } = await failureOf(explore(LOSSES, scenario));
    expect(findings).toMatchObject([{ cause: 'lost-select', proof: expect.stringContaining('database 2') }]);
    await explore({ ...LOSSES, replay: findings[0]?.replay, accept: findings[0]?.accept ?? [] }, scenario);
  });
});

describe('a failure that any reconnect brings', () => {
  it('is not blamed on a command that was dropped', async () => {
    const { findings } = await failureOf(
      explore(LOSSES, async (context) => {
        const redis = await connect(context, { maxRetriesPerRequest: 0 });
        await redis.client('SETNAME', 'worker');
        await context.withFaults(() => redis.get('a').catch(ignore));
        assert.equal(await redis.client('GETNAME'), 'worker');
      }),
    );
    expect(findings).toMatchObject([{ cause: 'unknown' }]);
  });

  it('is not blamed on a write that the old primary has lost', SLOW, async () => {
    const { findings } = await failureOf(
      explore({ ...ON_SENTINEL, faults: ['failover'] }, async (context) => {
        const redis = await ioredisOf(context);
        await redis.client('SETNAME', 'worker');
        await context.withFaults(() => redis.set('a', 1));
        assert.equal(await redis.client('GETNAME'), 'worker');
      }),
    );
    expect(findings).toMatchObject([{ cause: 'unknown' }]);
  });
});

it('blames a key that expired in an outage, and not the retries that ran out beside it', async () => {
  const { findings } = await failureOf(
    explore(virtual('outage'), async (context) => {
      const redis = await connect(context, { maxRetriesPerRequest: 0, retryStrategy: () => 500 });
      await redis.set('session', 1, 'PX', 1500);
      await context.withFaults(() => redis.get('banner').catch(ignore));
      if ((await redis.get('session')) === null) throw new Error('logged out');
    }),
  );
  expect(findings).toMatchObject([{ cause: 'stalled' }]);
});

describe('a primary that the Sentinels replace', SLOW, () => {
  async function findingsOf(
    fault: 'node-frozen' | 'node-down',
    open: (context: ExploreSentinelContext) => Promise<Redis>,
  ) {
    const exploration = explore({ ...ON_SENTINEL, faults: [fault], runTimeout: '20s' }, async (context) => {
      const redis = await open(context);
      await context.withFaults(() => redis.set('a', 1));
    });
    return (await failureOf(exploration)).findings;
  }

  const direct =
    (options: object, asksOnce = false) =>
    async (context: ExploreSentinelContext) => {
      if (asksOnce) (await ioredisOf(context)).disconnect();
      const redis = new Redis(context.group.primary.uri, options).on('error', ignore);
      context.defer(() => redis.disconnect());
      await redis.ping();
      return redis;
    };

  it.each([
    ['stays on', 'node-frozen', direct({})],
    ['returns to', 'node-frozen', direct({ socketTimeout: 500 })],
    ['asks once and returns to', 'node-frozen', direct({ socketTimeout: 500 }, true)],
    ['keeps trying', 'node-down', direct({ maxRetriesPerRequest: 3 })],
  ] as const)('has a client that %s its address after %s', async (_, fault, open) => {
    expect(await findingsOf(fault, open)).toMatchObject([
      { cause: 'no-reconnect', remedy: expect.stringContaining('Give the client the Sentinels') },
    ]);
  });

  it('gives no proof that longer retries help a client which asks only once', async () => {
    expect(await findingsOf('node-down', direct({ maxRetriesPerRequest: 3 }, true))).toMatchObject([
      { proof: null },
    ]);
  });

  it('is not blamed for its silence if the command times out before any election', async () => {
    const findings = await findingsOf('node-frozen', (context) =>
      ioredisOf(context, { commandTimeout: 500 }),
    );
    expect(findings).toMatchObject([{ cause: 'timeout' }]);
  });
});
