import { describe, expect, it } from 'vitest';
import { OpenScans, ScanIndex, scanHash, sortByHash } from '../../../src/server/structures/scan-index.js';
import { Random } from '../../../src/server/time/random.js';

const members = (count: number, prefix = 'm'): string[] =>
  Array.from({ length: count }, (_, i) => prefix + i);

/** Scans to the end. `between` runs after each step and may replace the index, as its owner does when it is stale. */
function walk(
  index: ScanIndex,
  count: number,
  has: (member: string) => boolean,
  between?: () => ScanIndex,
): string[] {
  const found: string[] = [];
  let current = index;
  for (let from: number | null = 0; from !== null; ) {
    const step = current.take(from, count, has);
    found.push(...step.members);
    from = step.next;
    current = between?.() ?? current;
  }
  return found;
}

it('two nodes that scan the same collection each keep their own order', () => {
  const collection = new Set(members(100));
  const shared = new OpenScans(collection);
  const pages = [1, 2, 1].map((seed) => {
    const order = { seed, bucketSize: 1 };
    const page = shared.take(0, 10, order);
    expect(page).toEqual(new OpenScans(collection).take(0, 10, order));
    return page;
  });
  expect(pages[0]).not.toEqual(pages[1]);
});

it.each([0, 1, 2, 3, 64, 1000])('sortByHash() sorts %i names like a stable sort of their hashes', (count) => {
  const names = [...members(count), ...members(count >> 2)];
  const expected = names
    .map((name, index) => ({ index, hash: scanHash(name, 7) }))
    .sort((a, b) => a.hash - b.hash);
  const { indexes, hashes } = sortByHash(names, 7);
  expect([...indexes]).toEqual(expected.map(({ index }) => index));
  expect([...hashes]).toEqual(expected.map(({ hash }) => hash));
});

describe('ScanIndex', () => {
  it('gives a member that was added after the sort exactly once, even if it was added twice', () => {
    const index = new ScanIndex(members(200));
    for (const member of [...members(30, 'new'), ...members(5, 'new'), 'm1']) index.add(member);
    expect(walk(index, 3, () => true).sort()).toEqual([...members(200), ...members(30, 'new')].sort());
  });

  it('gives every member exactly once, in steps of about the count', () => {
    const all = members(1000);
    const index = new ScanIndex(all);
    expect(walk(index, 10, () => true).sort()).toEqual([...all].sort());
    expect(index.take(0, 10, () => true).members).toHaveLength(10);
  });

  it('gives nothing of an empty collection', () => {
    expect(new ScanIndex([]).take(0, 10, () => true)).toEqual({ members: [], next: null });
  });

  it('omits members that were removed from the collection', () => {
    const index = new ScanIndex(members(100));
    expect(walk(index, 7, (member) => member.endsWith('5')).sort()).toEqual(
      members(100)
        .filter((member) => member.endsWith('5'))
        .sort(),
    );
  });

  it('takes any cursor', () => {
    const index = new ScanIndex(members(10));
    expect(index.take(0xffffffff, 5, () => true).next).toBeNull();
    expect(index.take(2 ** 40, 5, () => true)).toEqual({ members: [], next: null });
  });

  it('reports when it should be rebuilt', () => {
    const index = new ScanIndex(members(80));
    expect(index.isWorn(80)).toBe(false);
    for (const member of members(27, 'new')) index.add(member);
    expect(index.isWorn(107)).toBe(true);
    expect(new ScanIndex(members(200)).isWorn(50)).toBe(true);
  });

  it('returns every member that exists throughout the scan, while other members are added and removed', () => {
    const random = new Random(3);
    const lasting = members(300);
    const collection = new Set([...lasting, ...members(300, 'gone')]);
    const index = new ScanIndex(collection);
    let current = index;
    let added = 0;
    const found = walk(
      index,
      10,
      (member) => collection.has(member),
      () => {
        for (let i = 0; i < 5; i++) {
          collection.delete(`gone${random.below(300)}`);
          collection.add(`late${added}`);
          current.add(`late${added}`);
          added++;
        }
        if (current.isWorn(collection.size)) current = new ScanIndex(collection);
        return current;
      },
    );
    expect(lasting.filter((member) => !found.includes(member))).toEqual([]);
    expect(new Set(found).size).toBe(found.length);
  });
});
