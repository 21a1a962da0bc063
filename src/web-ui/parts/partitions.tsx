/** Network partitions in the diagram: a wall around the smaller side, or crossed-out links if other nodes reach both sides. */
import type { JSX } from 'preact';
import type { PartitionSides } from '../../kit/components/faults/link-faults.js';
import type { UiState } from '../../kit/report/ui-state.js';
import {
  CENTRE,
  MAX_NODES_PER_ROW,
  type PlacedNode,
  polarPoint,
  RING_RADII,
  ringSegmentPath,
} from '../layout.js';

const MAX_LINKS = 12;
const WALL = { inner: RING_RADII.outer + 8, outer: 304, widestMargin: 0.2 };

export function partitionsOf({ faults }: UiState): PartitionSides[] {
  return faults.flatMap(({ partition }) => partition ?? []);
}

export function smallerSide({ group, others }: PartitionSides): readonly string[] {
  return others.length === 0 || group.length <= others.length ? group : others;
}

export function partitionBlocks(
  { group, others, oneWay }: PartitionSides,
  from: string,
  to: string,
): boolean {
  return (
    (group.includes(from) && others.includes(to)) || (!oneWay && others.includes(from) && group.includes(to))
  );
}

interface Props {
  readonly partition: PartitionSides;
  readonly placed: readonly PlacedNode[];
}

export function Partitions({
  partitions,
  placed,
}: {
  readonly partitions: readonly PartitionSides[];
  readonly placed: Props['placed'];
}): JSX.Element {
  return (
    <>
      {partitions.map((partition, index) => {
        const { group, others } = partition;
        const isPartial = group.length + others.length < placed.length;
        const Enclosure = placed.some(({ node }) => node.role === 'sentinel') ? Island : Wall;
        const Shape = isPartial && group.length * others.length <= MAX_LINKS ? BlockedLinks : Enclosure;
        return <Shape key={index} partition={partition} placed={placed} />;
      })}
    </>
  );
}

function Wall({ partition, placed }: Props): JSX.Element | null {
  const side = new Set(smallerSide(partition));
  const inside = placed.filter(({ node }) => side.has(node.name));
  if (inside[0] === undefined) return null;
  const columns = new Set(placed.map(({ angle }) => angle)).size;
  const margin = Math.min(WALL.widestMargin, Math.PI / columns);
  return (
    <g class="partition">
      {inside.map(({ node, angle, x, y, size }) => {
        const radius = Math.hypot(x - CENTRE, y - CENTRE);
        // In two rows, a wall of the full depth would also enclose the node in the other row.
        const [inner, outer] =
          placed.length > MAX_NODES_PER_ROW
            ? [radius - size - 12, radius + size + 6]
            : [WALL.inner, WALL.outer];
        return <path key={node.name} d={ringSegmentPath(angle - margin, angle + margin, inner, outer)} />;
      })}
      <text class="label" transform={alongRing(inside[0].angle)} text-anchor="middle" dy="0.36em">
        {nameOf(partition)}
      </text>
    </g>
  );
}

/** Without a slot ring in the way, one outline joins the nodes of a side. They stand on a circle, so it encloses no others. */
function Island({ partition, placed }: Props): JSX.Element | null {
  const side = new Set(smallerSide(partition));
  const inside = placed
    .filter(({ node }) => side.has(node.name))
    .sort((one, other) => one.angle - other.angle);
  const [first] = inside;
  if (first === undefined) return null;
  const outline = `M${inside.map(({ x, y }) => `${x} ${y}`).join('L')}Z`;
  const mean = (axis: 'x' | 'y'): number =>
    inside.reduce((sum, place) => sum + place[axis], 0) / inside.length;
  const label =
    inside.length > 1 ? { x: mean('x'), y: mean('y') } : polarPoint(first.angle, RING_RADII.inner);
  const width = 2 * first.size + 16;
  return (
    <g class="partition">
      <path class="shore" d={outline} style={{ strokeWidth: width + 4 }} />
      <path class="island" d={outline} style={{ strokeWidth: width }} />
      <text class="label" {...label} text-anchor="middle" dy="0.36em">
        {nameOf(partition)}
      </text>
    </g>
  );
}

/** Places a label between the key bars and the text in the centre, the right way up. */
function alongRing(angle: number): string {
  const { x, y } = polarPoint(angle, RING_RADII.inner - 46);
  return `translate(${x} ${y}) rotate(${(angle * 180) / Math.PI + (Math.cos(angle) < 0 ? 180 : 0)})`;
}

function BlockedLinks({ partition: sides, placed }: Props): JSX.Element {
  const among = (names: readonly string[]): PlacedNode[] =>
    placed.filter(({ node }) => names.includes(node.name));
  const links = among(sides.group).flatMap((from) => among(sides.others).map((to) => ({ from, to })));
  return (
    <g class="partition">
      {links.map(({ from, to }, index) => (
        <g key={index}>
          <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
          <text
            class="label"
            x={(from.x + to.x) / 2}
            y={(from.y + to.y) / 2}
            text-anchor="middle"
            dy="0.36em"
          >
            {index === 0 ? `✕ ${nameOf(sides)}` : '✕'}
          </text>
        </g>
      ))}
    </g>
  );
}

function nameOf({ oneWay }: PartitionSides): string {
  return oneWay ? 'one-way partition' : 'partition';
}
