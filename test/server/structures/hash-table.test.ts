import { describe, expect, it } from 'vitest';
import { HashSet, HashTable } from '../../../src/server/structures/hash-table.js';
import { Random } from '../../../src/server/time/random.js';
import { SEED } from '../../support/seed.js';

describe('HashTable', () => {
  it.each([500, 3000])(
    'has the entries of a Map, in its order, while it fills with %i keys and drains',
    (keys) => {
      const random = new Random(SEED);
      const table = new HashTable<number>();
      const model = new Map<string, number>();
      for (let step = 0; step < 12 * keys; step++) {
        // Every other step uses one of a few keys, which therefore return soon after they were deleted.
        const key = `k${random.below(step % 2 === 0 ? keys : 5)}`;
        if (random.below(10) < (step < 6 * keys ? 8 : 1)) {
          table.set(key, step % 3);
          model.set(key, step % 3);
        } else if (table.delete(key) !== model.delete(key)) {
          expect.fail(`the deletion of ${key} in step ${step}`);
        }
        if (
          table.size !== model.size ||
          table.get(key) !== model.get(key) ||
          table.has(key) !== model.has(key)
        )
          expect.fail(`${key} in step ${step}`);
        const read = (['entries', 'keys', 'values'] as const)[step % 3]!;
        if (step % 1001 === 0) expect([...table[read]()].join(' ')).toBe([...model[read]()].join(' '));
      }
    },
  );
});

describe('HashSet', () => {
  it('visits every member while the visited ones are deleted', () => {
    const members = Array.from({ length: 3000 }, (_, index) => `m${index}`);
    const set = new HashSet();
    for (const member of ['gone', ...members]) set.add(member);
    set.delete('gone');
    const seen: string[] = [];
    for (const member of set) if (set.delete(member)) seen.push(member);
    expect(seen).toEqual(members);
    expect([set.size, set.has('m0')]).toEqual([0, false]);
  });
});
