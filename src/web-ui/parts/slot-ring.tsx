/** The 16384 slots as a ring, coloured by owner, with a bar for the keys in each range. */
import type { JSX } from 'preact';
import type { UiNode, UiState } from '../../kit/report/ui-state.js';
import { hueOf } from '../colours.js';
import { angleOf, CENTRE, polarPoint, RING_RADII, ringSegmentPath } from '../layout.js';
import { nodeLabel, selectedNodeName } from '../store.js';

/** The smallest arc that has room for a name, in radians. */
const SHORTEST_NAMED = 0.35;
/** The smallest arc that its outline would not hide. */
const SHORTEST_OUTLINED = 0.03;
/** A shorter arc becomes a marker of that angle, which juts out of the ring by this much. */
const MARKER_HEIGHT = 10;
/** More markers would cover the ring. Short arcs then keep their size, unless several masters claim them. */
const MAX_MARKERS = 32;

export function Slots({ now }: { readonly now: UiState }): JSX.Element {
  const most = Math.max(1, ...now.keys.byPart);
  const part = (2 * Math.PI) / now.keys.byPart.length;
  const claims = claimsOf(now.nodes);
  const hasRoom = claims.filter(isThin).length <= MAX_MARKERS;
  const isMarker = (claim: Claim): boolean => isThin(claim) && (hasRoom || claim.rivals > 1);
  return (
    <g>
      <circle class="unowned" cx={CENTRE} cy={CENTRE} r={(RING_RADII.inner + RING_RADII.outer) / 2} />
      {[...claims.filter((claim) => !isMarker(claim)), ...claims.filter(isMarker)].map((claim) => (
        <Claimed key={`${claim.node.name} ${claim.first}`} {...claim} isMarker={isMarker(claim)} />
      ))}
      {now.keys.byPart.map((keys, index) =>
        keys === 0 ? null : (
          <path
            key={index}
            class="keys"
            d={ringSegmentPath(
              index * part + 0.005,
              (index + 1) * part - 0.005,
              RING_RADII.inner - 5 - 26 * (keys / most),
              RING_RADII.inner - 4,
            )}
          >
            <title>{`${keys} keys in slots ${index * 128} to ${index * 128 + 127}`}</title>
          </path>
        ),
      )}
    </g>
  );
}

interface Claim {
  readonly node: UiNode;
  readonly first: number;
  readonly last: number;
  /** The number of masters that claim these slots (several in a split brain), and the index of this one. */
  readonly rivals: number;
  readonly rank: number;
}

/** Whether the node has slots that no node serves, because it is down and has not been replaced. */
export function hasUnservedSlots({ state, slots, replacedBy }: UiNode): boolean {
  return state !== 'running' && slots.length > 0 && replacedBy === null;
}

function isThin({ first, last }: Claim): boolean {
  return angleOf(last + 1 - first) < SHORTEST_OUTLINED;
}

/**
 * Cuts the nodes' ranges wherever the masters that claim them change. A replaced master keeps a claim only while it
 * runs, because clients can then still reach it.
 */
function claimsOf(nodes: readonly UiNode[]): readonly Claim[] {
  const ranges = nodes
    .filter(({ state, replacedBy }) => state === 'running' || replacedBy === null)
    .flatMap((node, place) => node.slots.map(([first, last]) => ({ node, place, first, last })))
    .sort((one, other) => other.first - one.first);
  const cuts = [...new Set(ranges.flatMap(({ first, last }) => [first, last + 1]))].sort(
    (one, other) => one - other,
  );
  let current: typeof ranges = [];
  return cuts.slice(0, -1).flatMap((first, index) => {
    current = current.filter(({ last }) => last >= first);
    while (ranges.at(-1)?.first === first) current.push(...ranges.splice(-1));
    const last = (cuts[index + 1] as number) - 1;
    return current
      .sort((one, other) => one.place - other.place)
      .map(({ node }, rank, { length }) => ({ node, first, last, rivals: length, rank }));
  });
}

/** A piece of the ring in the colour of its owner, who is also written on it. Several owners share its width. */
function Claimed({ isMarker, ...claim }: Claim & { readonly isMarker: boolean }): JSX.Element {
  const { node, first, last, rivals, rank } = claim;
  const padding = isMarker ? (SHORTEST_OUTLINED - angleOf(last + 1 - first)) / 2 : 0;
  const [from, to] = [angleOf(first) - padding, angleOf(last + 1) + padding];
  const width = (RING_RADII.outer + (isMarker ? MARKER_HEIGHT : 0) - RING_RADII.inner) / rivals;
  const inner = RING_RADII.inner + rank * width;
  // Beside each other, not above each other.
  const middle = from + ((to - from) * (rank + 1)) / (rivals + 1);
  const { x, y } = polarPoint(middle, inner + width / 2);
  const isBelow = Math.cos(middle) < 0;
  const degrees = (middle * 180) / Math.PI + (isBelow ? 180 : 0);
  const shape = isMarker ? (rivals > 1 ? ' marker disputed' : ' marker') : isThin(claim) ? ' thin' : '';
  const slots = first === last ? `slot ${first}` : `slots ${first} to ${last}`;
  const isUnserved = hasUnservedSlots(node);
  const owner = isUnserved ? `${node.name}, which is ${node.state}` : node.name;
  return (
    <g
      class={isUnserved ? 'claim unserved' : node.replacedBy === null ? 'claim' : 'claim stale'}
      style={`--hue: ${hueOf(node)}`}
    >
      <path
        class={`slots${selectedNodeName.value === node.name ? ' chosen' : ''}${shape}`}
        d={ringSegmentPath(from, to, inner, inner + width)}
      >
        <title>{`${slots}: ${owner}${rivals > 1 ? ', also claimed by other masters' : ''}`}</title>
      </path>
      {to - from >= SHORTEST_NAMED && rivals <= 2 && (
        <text
          class={rivals > 1 ? 'owner narrow' : 'owner'}
          transform={`translate(${x} ${y}) rotate(${degrees})`}
          text-anchor="middle"
          dy="0.36em"
        >
          {nodeLabel(node.name)}
        </text>
      )}
    </g>
  );
}
