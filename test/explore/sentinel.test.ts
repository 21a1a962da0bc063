import { Redis } from 'ioredis';
import { describe, expect, it } from 'vitest';
import { explore } from '../../src/index.js';
import { SLOW } from '../support/slow.js';
import { ioredisOf, ON_SENTINEL, paymentScenario } from './sentinel-support.js';
import { failureOf } from './support.js';

describe('explore() on a Sentinel group', { timeout: 60_000 }, () => {
  it('blames a client that connects to the address of the first primary', async () => {
    const options = { ...ON_SENTINEL, replay: 'failover.demoted@SET.7s4r2s.1:1s' };
    const { findings } = await failureOf(
      explore(options, async ({ group, withFaults, defer }) => {
        const redis = new Redis(group.primary.uri).on('error', () => undefined);
        defer(() => redis.disconnect());
        await withFaults(() => redis.set('order', 'paid'));
      }),
    );
    expect(findings).toMatchObject([
      { title: 'SET order paid failed with READONLY', remedy: expect.stringContaining('the Sentinels') },
    ]);
  });

  it('proves that the old primary has lost a write', SLOW, async () => {
    const options = { ...ON_SENTINEL, faults: ['failover', 'lost-write'] } as const;
    const { findings } = await failureOf(explore(options, paymentScenario('ioredis', 'plainly')));
    expect(findings).toMatchObject([{ proof: expect.stringContaining('the failover comes only after') }]);
  });

  it('blames a client that knows only one Sentinel', SLOW, async () => {
    const { findings } = await failureOf(
      explore({ ...ON_SENTINEL, faults: ['sentinel-down'], runTimeout: '5s' }, async (context) => {
        const sentinels = context.group.sentinels.slice(1, 2);
        const redis = await ioredisOf(context, { sentinels, updateSentinels: false });
        await context.withFaults(() => redis.get('order'));
      }),
    );
    expect(findings).toMatchObject([
      {
        cause: 'no-reconnect',
        title: 'The client did not reconnect after a Sentinel died at GET order',
        story: expect.arrayContaining(['! Sentinel 2 dies and stays down, and the client has to reconnect']),
        remedy: expect.stringContaining('every Sentinel'),
      },
    ]);
  });

  it.each([
    [{ sentinel: true, standalone: true }, 'cannot be combined'],
    [{ quorum: 2 }, 'quorum needs sentinel: true'],
    [{ faults: ['sentinel-down'] }, "'sentinel-down' needs sentinel: true"],
    [{ sentinel: true, quorum: 3, faults: ['sentinel-down'] }, 'a quorum below their number'],
    [{ sentinel: true, faults: ['migration'] }, 'needs a cluster'],
    [{ sentinel: true, quorum: 4 }, 'quorum must be at most'],
    [{ sentinel: true, masters: 3 }, 'masters'],
    [{ replay: 'failover.promoted@SET.7s4r2s.1:1s' }, 'Pass sentinel: true'],
    [{ sentinel: true, replay: 'crash.promoted@SET.7s4r2s.1:1s' }, 'the complete replay string'],
  ])('refuses %j', async (options, message) => {
    await expect(explore(options as never, () => undefined)).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringContaining(message),
    });
  });
});
