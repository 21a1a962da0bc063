import { expect, it } from 'vitest';
import { startCluster, startServer } from '../../src/index.js';
import { repairerOf } from '../../src/session/repair.js';

it('does not put the nodes ahead of the wall clock', async () => {
  await using cluster = await startCluster(3);
  const repair = repairerOf(cluster);
  await cluster.nodeForKey('cart').kill();
  await repair();
  expect(cluster.now() - Date.now()).toBeLessThan(1000);
  expect(cluster.problem('ok')).toBeNull();
});

it('restarts the clock only if the test has paused it', async () => {
  await using server = await startServer();
  const repair = repairerOf(server);
  server.pause();
  await repairerOf(server)();
  expect(server.parts.pump.mode).toBe('manual');
  await repair();
  expect(server.parts.pump.mode).toBe('flowing');
});
