import { describe, expect, it } from 'vitest';
import { ConsumerGroup } from '../../../src/server/keyspace/values/consumer-group.js';
import { streamId } from '../../../src/server/structures/stream-id.js';
import { Random } from '../../../src/server/time/random.js';
import { SEED } from '../../support/seed.js';

describe('ConsumerGroup', () => {
  it('lists released entries first, and then the others by the time and the order of their delivery', () => {
    const random = new Random(SEED);
    const group = new ConsumerGroup('workers', 0n, 0n);
    /** In the order of the last assignment or release. A released entry has the time -1. */
    const model = new Map<bigint, { owner: string | null; atMs: number }>();
    for (let step = 0; step < 4000; step++) {
      const id = streamId(BigInt(random.below(300)), 0n);
      const [name, atMs, action] = [`c${random.below(3)}`, random.below(20), random.below(100)];
      const consumer = group.consumers.get(name) ?? group.addConsumer(name, 0);
      const entry = group.pending.get(id);
      if (action < 55) {
        group.assign(id, entry ?? { consumer: null, deliveredAtMs: 0, deliveries: 1 }, consumer, atMs);
        model.delete(id);
        model.set(id, { owner: name, atMs });
      } else if (action < 70 && entry?.consumer) {
        group.redeliver(id, entry, atMs);
        model.set(id, { owner: entry.consumer.name, atMs });
      } else if (action < 80) {
        group.release(id, 1);
        model.delete(id);
        model.set(id, { owner: null, atMs: -1 });
      } else if (action < 99) {
        expect(group.acknowledge(id)).toBe(model.delete(id));
      } else {
        group.deleteConsumer(consumer);
        for (const [each, { owner }] of model) if (owner === name) model.delete(each);
      }
      if (step % 100 !== 99) continue;
      const expected = [...model].sort(([, one], [, other]) => one.atMs - other.atMs);
      expect(Array.from(group.byIdleTime(), ({ id, entry }) => [id, entry.consumer?.name ?? null])).toEqual(
        expected.map(([each, { owner }]) => [each, owner]),
      );
      expect([...group.released.values()]).toEqual(
        expected.filter(([, { owner }]) => owner === null).map(([each]) => each),
      );
    }
  });
});
