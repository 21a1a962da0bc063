/** The layouts that several tests start, and a way to read one back. */
import type { Cluster, ShardLayout } from '../../../../src/index.js';
import type { Random } from '../../../../src/server/time/random.js';

/** Three masters after a scale-out to four, with uneven replicas and an empty master. */
export const UNEVEN_LAYOUT = [
  { slots: [[1365, 5460]], replicas: 2 },
  { slots: [[6827, 10_922]], replicas: 1 },
  { slots: [[12_288, 16_383]], replicas: 0 },
  {
    slots: [
      [0, 1364],
      [5461, 6826],
      [10_923, 12_287],
    ],
    replicas: 1,
  },
  { slots: [], replicas: 0 },
];

interface Master {
  readonly slots: readonly (readonly number[])[];
  readonly replicas: readonly unknown[];
}

export function layoutOf({ masters }: { readonly masters: readonly Master[] }) {
  return masters.map(({ slots, replicas }) => ({ slots, replicas: replicas.length }));
}

/** The ids and slots of each shard, in an order that does not depend on that of the nodes. */
export function shardsOf({ masters }: Cluster) {
  return masters
    .map(({ id, slots, replicas }) => ({ id, slots, replicas: replicas.map((one) => one.id).sort() }))
    .sort((one, other) => one.id.localeCompare(other.id));
}

/** One to six masters with up to two replicas each. The slots are cut at random, and some masters get none. */
export function randomLayout(random: Random): Required<ShardLayout>[] {
  const layout = Array.from({ length: 1 + random.below(6) }, () => ({
    slots: [] as number[][],
    replicas: random.below(3),
  }));
  const longest = [40, 3000, 9000][random.below(3)]!;
  for (let first = 0; first < 16_384; ) {
    const last = Math.min(16_383, first + (random.below(4) === 0 ? 0 : random.below(longest)));
    const { slots } = layout[random.below(layout.length)]!;
    const before = slots.at(-1);
    if (before?.[1] === first - 1) before[1] = last;
    else slots.push([first, last]);
    first = last + 1;
  }
  return layout;
}

/** `count` ranges of equal length, which go to the masters in turn. */
export function scatteredLayout(masters: number, count: number): { slots: number[][] }[] {
  const layout = Array.from({ length: masters }, () => ({ slots: [] as number[][] }));
  const edge = (index: number): number => Math.floor((index * 16_384) / count);
  for (let index = 0; index < count; index++)
    layout[index % masters]!.slots.push([edge(index), edge(index + 1) - 1]);
  return layout;
}
