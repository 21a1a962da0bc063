/** The positions of the nodes around the slot ring, and which of them a line separates. */
import type { UiNode } from '../kit/report/ui-state.js';

const SLOTS = 16_384;

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface PlacedNode extends Point {
  readonly node: UiNode;
  /** Radius of its mark. */
  readonly size: number;
  /** Angle on the ring, radians; 0 = up, clockwise. */
  readonly angle: number;
}

export const CENTRE = 320;
export const RING_RADII = { inner: 172, outer: 196 };
const NEAR = 240;
const FAR = 286;
/** The angle between neighbours in a Sentinel group, radians. */
const WIDEST_STEP = 0.75;
/** This many nodes fit in one row, with their names outside. */
export const MAX_NODES_PER_ROW = 24;

export function polarPoint(angle: number, radius: number): Point {
  return { x: CENTRE + radius * Math.sin(angle), y: CENTRE - radius * Math.cos(angle) };
}

export function angleOf(slot: number): number {
  return (slot / SLOTS) * 2 * Math.PI;
}

/** Places the shards in the order of their largest slot ranges. Roles play no part, so no node moves in a failover. */
export function placeNodes(nodes: readonly UiNode[]): readonly PlacedNode[] {
  if (nodes.some(({ role }) => role === 'sentinel')) return placeGroup(nodes);
  const shards = new Map<string, UiNode[]>();
  for (const node of nodes) shards.set(node.shard, [...(shards.get(node.shard) ?? []), node]);
  const groups = [...shards.values()].sort((one, other) => mainSlot(one) - mainSlot(other));
  const isRow = nodes.length <= MAX_NODES_PER_ROW;
  // Each shard gets room in proportion to its nodes. The ring shows who owns which slots.
  const shares = groups.map((group) => (isRow ? group.length : Math.max(1, group.length - 1)));
  const total = shares.reduce((sum, share) => sum + share, 0);
  const size = Math.max(4, Math.min(18, 500 / Math.max(total, 1)));
  let before = 0;
  return groups.flatMap((group, index) => {
    const share = shares[index] as number;
    const width = (share / total) * 2 * Math.PI;
    const middle = (before / total) * 2 * Math.PI + width / 2;
    before += share;
    return group.map((node, place) => {
      const [inRow, of] = isRow
        ? [place, group.length]
        : [Math.max(0, place - 1), Math.max(1, group.length - 1)];
      // In two rows, each shard's first node is outside, where its name has room.
      const isOutside = !isRow && place === 0;
      const step = Math.min(width / of, 0.42);
      const angle = isOutside ? middle : middle + (inRow - (of - 1) / 2) * step;
      return { node, angle, size, ...polarPoint(angle, isOutside ? FAR : NEAR) };
    });
  });
}

/** Data nodes at the top and Sentinels at the bottom. None moves in a failover, so that the arrows show what changed. */
function placeGroup(nodes: readonly UiNode[]): readonly PlacedNode[] {
  const sentinels = nodes.filter(({ role }) => role === 'sentinel');
  const data = nodes.filter(({ role }) => role !== 'sentinel');
  // The first primary stands in the middle of its replicas.
  data.splice(Math.floor(data.length / 2), 0, ...data.splice(0, 1));
  const step = Math.min(WIDEST_STEP, (2 * Math.PI) / (nodes.length + 2));
  const size = Math.max(4, Math.min(18, 500 / nodes.length));
  const row = (members: readonly UiNode[], middle: number, direction: number): PlacedNode[] =>
    members.map((node, place) => {
      const angle = middle + direction * (place - (members.length - 1) / 2) * step;
      return { node, angle, size, ...polarPoint(angle, NEAR) };
    });
  return [...row(data, 0, 1), ...row(sentinels, Math.PI, -1)];
}

/** Where the shard's largest range begins, so that it keeps its place when it gets a few other slots. */
function mainSlot(shard: readonly UiNode[]): number {
  const ranges = shard.flatMap(({ slots }) => slots);
  return ranges.sort((one, other) => other[1] - other[0] - (one[1] - one[0]))[0]?.[0] ?? SLOTS;
}

/** The nodes on the side of the line that has fewer of them; none if the line separates no nodes. */
export function nodesCutOffByLine(from: Point, to: Point, placed: readonly PlacedNode[]): readonly string[] {
  const side = ({ x, y }: Point): number => (to.x - from.x) * (y - from.y) - (to.y - from.y) * (x - from.x);
  const left = placed.filter((node) => side(node) < 0);
  const right = placed.filter((node) => side(node) >= 0);
  const fewer = left.length <= right.length ? left : right;
  return fewer.length === placed.length ? [] : fewer.map(({ node }) => node.name);
}

/** A closed piece of a ring. */
export function ringSegmentPath(from: number, to: number, inner: number, outer: number): string {
  const end = Math.min(to, from + 2 * Math.PI - 0.0001);
  const isLarge = end - from > Math.PI ? 1 : 0;
  const [a, b, c, d] = [
    polarPoint(from, outer),
    polarPoint(end, outer),
    polarPoint(end, inner),
    polarPoint(from, inner),
  ] as const;
  const text = ({ x, y }: Point): string => `${x.toFixed(2)} ${y.toFixed(2)}`;
  return `M${text(a)}A${outer} ${outer} 0 ${isLarge} 1 ${text(b)}L${text(c)}A${inner} ${inner} 0 ${isLarge} 0 ${text(d)}Z`;
}
