/**
 * A long move of slots in a file that runs in virtual time, where a timer can be the only thing that observes the
 * move.
 */
import { Cluster } from 'ioredis';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { useCluster } from '../../src/hooks/vitest.js';
import { sleep } from '../interception/virtual-time/helpers.js';
import { afterEachStep, prepareMove } from '../kit/topologies/unwatched-moves.js';
import { SLOW } from '../support/slow.js';

describe('a migration of many slots beside an idle client', SLOW, () => {
  const cluster = useCluster(3, 0, { virtualTime: { timeouts: 'real' } });
  let redis: Cluster;
  beforeEach(async () => {
    redis ??= new Cluster(cluster.seeds);
    await redis.ping();
    // This lets the client's own timers end.
    await sleep(5000);
  });
  afterAll(() => redis.disconnect());

  it('moves the slots in large groups', async () => {
    const { from, move } = await prepareMove(cluster);
    let mostOpen = 0;
    afterEachStep(from, (open) => {
      mostOpen = Math.max(mostOpen, open.length);
    });
    await move();
    expect(mostOpen).toBe(16);
  });

  it('is still running after 200 ms, so a timer that kills the source node makes it fail', async () => {
    const { from, move } = await prepareMove(cluster);
    const crash = sleep(200).then(() => from.kill());
    await expect(move()).rejects.toMatchObject({ code: 'STOPPED' });
    await crash;
  });
});
