/** Unusual calls that programs rely on, and that the schemas must therefore let through. */
import { expect, it } from 'vitest';
import { errorMatching, startWithManualClock } from '../kit/components/testkit.js';

it('waitFor() accepts conditions about a removed node', async () => {
  const cluster = await startWithManualClock({ masters: 1 });
  const node = cluster.replicas[0]!;
  await cluster.removeNode(node);
  expect(await cluster.waitFor({ state: 'stopped', node })).toBe(0);
  expect(await cluster.waitFor({ slot: 0, not: node })).toBe(0);
  expect(() => cluster.isolate(node)).toThrow('was removed');
});

it('methods accept null in place of an omitted argument', async () => {
  const cluster = await startWithManualClock({ masters: 1 });
  expect(await cluster.waitFor({ slot: 0, not: null as never })).toBe(0);
  expect(cluster.inFlight(null as never)).toHaveLength(cluster.inFlight().length);
  const partition = cluster.partition(cluster.masters, null as never, { scope: 'bus' });
  expect(partition.description).toContain('from the others (bus)');
});

it('holdMessages() matches no message if its filter has an empty array as type or scope', async () => {
  const cluster = await startWithManualClock({ masters: 1 });
  const faults = [cluster.holdMessages({ type: [] }), cluster.holdMessages({ scope: [] })];
  await cluster.advance('3s');
  expect(faults.map(({ hits }) => hits)).toEqual([0, 0]);
});

it('reports a missing slot as INVALID_SLOT', async () => {
  const cluster = await startWithManualClock({ masters: 1 });
  await expect(async () => cluster.nodeForSlot(undefined as never)).rejects.toMatchObject(
    errorMatching('INVALID_SLOT'),
  );
});

it('flushes, kills and restarts while process.nextTick is replaced, as by default in Jest', async () => {
  const cluster = await startWithManualClock({ masters: 1 });
  const node = cluster.masters[0]!;
  await node.command('SET', 'key', 'value');
  const { nextTick } = process;
  // Jest replaces it only for the test's own modules, so sockets keep working.
  process.nextTick = nextTick.bind(process);
  try {
    await cluster.flush();
    await node.kill();
    await node.restart({ data: 'kept' });
    await expect(cluster.advance(1)).rejects.toMatchObject(errorMatching('FAKED_TIMERS'));
  } finally {
    process.nextTick = nextTick;
  }
  expect(await node.command('DBSIZE')).toBe(0);
});
