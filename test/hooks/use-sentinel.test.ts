import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sharedSentinel } from '../../src/hooks/hooks.js';
import { sentinelTest, useSentinel, useSharedSentinel } from '../../src/hooks/vitest.js';
import { clientOf } from '../kit/topologies/sentinel/on-every-backend.js';

describe('useSentinel()', () => {
  const group = useSentinel({ clock: 'manual', name: 'orders' });

  it.each([1, 2])('gives test %i the original primary, although each test fails over', async () => {
    expect([group.name, group.primary]).toEqual(['orders', group.nodes[0]]);
    expect((await group.failover()).promoted).not.toBe(group.nodes[0]);
  });
});

describe('useSharedSentinel()', () => {
  const { setup, teardown } = sharedSentinel({ clock: 'manual', downAfter: '2s' });
  beforeAll(async () => void (await setup()));
  afterAll(teardown);
  const group = useSharedSentinel();

  it.each([1, 2])(
    'gives test %i a healthy group, although each test kills a Sentinel and the primary',
    async () => {
      expect([group.primary, ...group.sentinels.map(({ state }) => state)]).toEqual([
        group.nodes[0],
        'running',
        'running',
        'running',
      ]);
      using redis = clientOf(group);
      expect(await redis.incr('visits')).toBe(1);
      await group.sentinels[0]?.kill();
      const { promoted } = await group.failover({ mode: 'crash' });
      expect([group.primary, await redis.incr('visits')]).toEqual([promoted, 2]);
      await expect(group).toHaveOneView();
      expect(() => expect(group.sentinels[1]).toBeMaster()).toThrow('it is a sentinel');
    },
  );
});

const test = sentinelTest({ clock: 'manual', sentinels: 1 });

test.concurrent.for([1, 2])(
  'sentinelTest() gives concurrent test %i its own group',
  async (_, { group, expect }) => {
    expect(await group.primary.command('INCR', 'visits')).toBe(1);
    await group.failover();
    expect(group.eventsWith({ kind: 'promoted' })).toHaveLength(1);
  },
);
