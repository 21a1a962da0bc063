/** Calls that meet a node, or another call, at a bad moment. */
import { expect, it } from 'vitest';
import { errorMatching, startWithManualClock } from '../kit/components/testkit.js';

const start = (options = {}) => startWithManualClock({ masters: 2, replicas: 0, ...options });

it('flush() waits out a short CLIENT PAUSE on a manual clock, and times out during a long one', async () => {
  const cluster = await start({ masters: 1 });
  await cluster.nodes[0].command('CLIENT', 'PAUSE', 1000);
  await cluster.flush();
  await cluster.nodes[0].command('CLIENT', 'PAUSE', 1e9);
  await expect(cluster.flush()).rejects.toMatchObject(errorMatching('TIMEOUT', 'CLIENT PAUSE'));
});

it('reset() aborts a paused slot migration, even when it is called twice concurrently', async () => {
  const cluster = await start();
  const move = await cluster.migrateSlot({ slot: 0, to: cluster.nodes[1], pauseAt: 'node-dst' });
  await Promise.all([cluster.reset(), cluster.reset()]);
  await move.continue();
  expect(move.state).toBe('aborted');
  expect(cluster.nodeForSlot(0)).toBe(cluster.nodes[0]);
});

it('continue() of an atomic slot migration rejects if the source node has been killed', async () => {
  const cluster = await start({ version: 'valkey-9.1' });
  const move = await cluster.migrateSlot({
    how: 'atomic',
    slot: 0,
    to: cluster.nodes[1],
    pauseAt: 'failover-paused',
  });
  await move.source.kill();
  await expect(move.continue()).rejects.toMatchObject(errorMatching('COMMAND_FAILED', 'is stopped'));
});

it('reshard() ignores a duplicate node in the option from', async () => {
  const cluster = await start();
  const [from, to] = cluster.nodes;
  await cluster.reshard({ from: [from, from], to, slots: 4 });
  expect(to.slots[0]).toEqual([0, 3]);
});
