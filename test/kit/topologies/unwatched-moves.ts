/** A long move of scattered keys, which takes large groups of slots once nobody has watched it for 100 steps. */
import { Cluster as IoRedis } from 'ioredis';
import { expect, onTestFinished, vi } from 'vitest';
import { type Cluster, keysForSlot, type TestNode } from '../../../src/index.js';
import { MigrationPacer } from '../../../src/kit/topologies/cluster/moves/pace.js';
import { RunningTest } from '../../../src/runners/running-test.js';

export const SLOT_COUNT = 240;
/** Every second slot has keys, so a watched move has one slot in each group. */
const KEYS = Array.from({ length: SLOT_COUNT / 2 }, (_, index) => keysForSlot(2 * index, 2)).flat();
const DATA = Object.fromEntries(KEYS.map((key) => [key, '0']));

async function openSlotsOf(node: TestNode): Promise<number[]> {
  const table = String(await node.command('CLUSTER', 'NODES'));
  return [...table.matchAll(/\[(\d+)-[<>]-/g)].map(([, slot]) => Number(slot));
}

export async function prepareMove(cluster: Cluster) {
  await cluster.setData(DATA);
  const [from, to] = cluster.masters as [TestNode, TestNode];
  return { from, to, move: () => cluster.reshard({ from, to, slots: SLOT_COUNT }) };
}

/**
 * Calls `onStep` after each step of a move, with the slots that the source is migrating. This is not a pending call,
 * so the move still counts as unwatched.
 */
export function afterEachStep(from: TestNode, onStep: (open: number[]) => unknown): void {
  const { afterStep } = MigrationPacer.prototype;
  vi.spyOn(MigrationPacer.prototype, 'afterStep').mockImplementation(async function (
    this: MigrationPacer,
    isMixed,
  ) {
    const hasPaused = await afterStep.call(this, isMixed);
    await onStep(await openSlotsOf(from));
    return hasPaused;
  });
}

export async function expectNoOpenSlot(cluster: Cluster): Promise<void> {
  await cluster.waitFor('ok');
  expect(await Promise.all(cluster.nodes.map(openSlotsOf))).toEqual(cluster.nodes.map(() => []));
}

export async function expectCancelledMoveToCloseItsSlots(cluster: Cluster): Promise<void> {
  const { from, to, move } = await prepareMove(cluster);
  const test = new RunningTest();
  await test.use(cluster);
  let ending: Promise<unknown> | undefined;
  let group: number[] = [];
  afterEachStep(from, (open) => {
    if (open.length < 2 || ending !== undefined) return;
    group = open;
    test.fail(true);
    ending = test.end();
  });
  await expect(test.run(move)).rejects.toMatchObject({ code: 'CANCELLED' });
  await ending;
  await cluster.kit.calls.unwinding();
  await expectNoOpenSlot(cluster);
  expect(group.map((slot) => cluster.nodeForSlot(slot))).toEqual(group.map(() => to));
  expect(cluster.nodeForSlot(SLOT_COUNT - 2)).toBe(from);
  expect(await cluster.getData()).toEqual(DATA);
}

/** The client writes to moved and unmoved keys, and creates one in every slot, also in those that were empty. */
export async function expectLateWriterToLoseNothing(cluster: Cluster): Promise<void> {
  const { from, to, move } = await prepareMove(cluster);
  const redis = new IoRedis(cluster.seeds);
  onTestFinished(() => redis.disconnect());
  await redis.ping();
  const newKeys = Array.from({ length: SLOT_COUNT }, (_, slot) => keysForSlot(slot, 3)[2] as string);
  const written = [...KEYS, ...newKeys];
  const writeAll = () => Promise.all(written.map((key) => redis.incr(key)));
  let writing: Promise<unknown> | undefined;
  afterEachStep(from, async (open) => {
    if (open.length < 2 || writing !== undefined) return;
    await writeAll();
    // These writes race with the migration of the remaining slots of the group.
    writing = writeAll();
  });
  await move();
  await writing;
  await expectNoOpenSlot(cluster);
  expect(cluster.counters.redirects.ask).toBeGreaterThan(0);
  expect(to.slots[0]).toEqual([0, SLOT_COUNT - 1]);
  expect(await cluster.getData()).toEqual(Object.fromEntries(written.map((key) => [key, '2'])));
  expect(await from.command('DBSIZE')).toBe(0);
}
