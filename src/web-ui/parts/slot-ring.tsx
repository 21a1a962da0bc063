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

export function Slots({ now }: { readonly now: UiState }): JSX.Element {
  const most = Math.max(1, ...now.keys.byPart);
  const part = (2 * Math.PI) / now.keys.byPart.length;
  const claims = claimsOf(now.nodes);
  return (
    <g>
      <circle class="unowned" cx={CENTRE} cy={CENTRE} r={(RING_RADII.inner + RING_RADII.outer) / 2} />
      {claims.map((claim) => (
        <Claimed key={`${claim.node.name} ${claim.first}`} {...claim} />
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

/** A replaced master keeps a claim only while it runs, because clients can then still reach it. */
function claimsOf(nodes: readonly UiNode[]): readonly Claim[] {
  const claims = nodes
    .filter(({ state, replacedBy }) => state === 'running' || replacedBy === null)
    .flatMap((node, place) =>
      node.slots.map(([first, last]) => ({ node, place, first, last, rivals: 1, rank: 0 })),
    );
  const inOrder = claims.toSorted((one, other) => one.first - other.first);
  for (const [index, claim] of inOrder.entries()) {
    for (let next = index + 1; (inOrder[next]?.first ?? Number.POSITIVE_INFINITY) <= claim.last; next++) {
      const rival = inOrder[next] as (typeof claims)[number];
      claim.rivals++;
      rival.rivals++;
      (rival.place > claim.place ? rival : claim).rank++;
    }
  }
  return claims;
}

/** A piece of the ring in the colour of its owner, who is also written on it. Several owners share its width. */
function Claimed({ node, first, last, rivals, rank }: Claim): JSX.Element {
  const [from, to] = [angleOf(first), angleOf(last + 1)];
  const width = (RING_RADII.outer - RING_RADII.inner) / rivals;
  const inner = RING_RADII.inner + rank * width;
  // Beside each other, not above each other.
  const middle = from + ((to - from) * (rank + 1)) / (rivals + 1);
  const { x, y } = polarPoint(middle, inner + width / 2);
  const isBelow = Math.cos(middle) < 0;
  const degrees = (middle * 180) / Math.PI + (isBelow ? 180 : 0);
  const isUnserved = hasUnservedSlots(node);
  const owner = isUnserved ? `${node.name}, which is ${node.state}` : node.name;
  return (
    <g
      class={isUnserved ? 'claim unserved' : node.replacedBy === null ? 'claim' : 'claim stale'}
      style={`--hue: ${hueOf(node)}`}
    >
      <path
        class={`slots${selectedNodeName.value === node.name ? ' chosen' : ''}${to - from < SHORTEST_OUTLINED ? ' thin' : ''}`}
        d={ringSegmentPath(from, to, inner, inner + width)}
      >
        <title>{`slots ${first} to ${last}: ${owner}${rivals > 1 ? ', also claimed by other masters' : ''}`}</title>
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
