/** The slot ring, the nodes and their links. Drawing a line through it creates a partition. */

import { useSignal } from '@preact/signals';
import type { JSX, TargetedPointerEvent } from 'preact';
import { countWithNoun } from '../../base/words.js';
import type { UiNode, UiState } from '../../kit/report/ui-state.js';
import { hueOf } from '../colours.js';
import { CENTRE, nodesCutOffByLine, type PlacedNode, type Point, placeNodes } from '../layout.js';
import { callAndNotify, isSourceLive, isStandalone, nodeLabel, selectedNodeName, uiState } from '../store.js';
import { roleText } from './node-card.js';
import { Partitions, partitionBlocks, partitionsOf, smallerSide } from './partitions.js';
import { captionOf, OLD_PRIMARY, SentinelArrows } from './sentinels.js';
import { hasUnservedSlots, Slots } from './slot-ring.js';

interface Drawn {
  readonly from: Point;
  readonly to: Point;
  /** It began at this node. */
  readonly start: string | null;
}

/** Shorter ones are clicks. */
const SHORTEST_LINE = 24;
/** For one row of nodes with names at both sides, and for two rows. */
const VIEW_BOX = '-25 12 690 616';
const LARGE_VIEW_BOX = '-40 -40 720 720';
/** More names would overlap. */
const MAX_NAMES = 24;
/** The angle that a name needs when it points away from the centre, radians. */
const NAME_ANGLE = 0.06;

export function Ring(): JSX.Element | null {
  const drawn = useSignal<Drawn | null>(null);
  const now = uiState.value;
  if (now === null) return null;
  const placed = placeNodes(now.nodes);
  const partitions = partitionsOf(now);
  const partitioned = new Set(partitions.flatMap(smallerSide));
  const labelled = withRoomForName(
    placed,
    ({ name, state }) => state !== 'running' || partitioned.has(name) || name === selectedNodeName.value,
  );
  const line = drawn.value;
  const cut = line === null ? null : partitionOf(line, placed);

  const begin = (event: TargetedPointerEvent<SVGSVGElement>): void => {
    if (!isSourceLive.value || event.button !== 0) return;
    const from = pointOf(event);
    drawn.value = { from, to: from, start: nodeAt(from, placed)?.node.name ?? null };
  };
  const draw = (event: TargetedPointerEvent<SVGSVGElement>): void => {
    if (drawn.value === null) return;
    event.currentTarget.setPointerCapture(event.pointerId);
    drawn.value = { ...drawn.value, to: pointOf(event) };
  };
  const end = (): void => {
    drawn.value = null;
    if (line === null) return;
    if (length(line) < SHORTEST_LINE) {
      if (line.start !== null)
        selectedNodeName.value = selectedNodeName.value === line.start ? null : line.start;
      return;
    }
    if (cut === null) return;
    const words = `${cut.group.map(nodeLabel).join(', ')} ${cut.group.length === 1 ? 'is' : 'are'} partitioned${cut.others === undefined ? '' : ` from ${cut.others.map(nodeLabel).join(', ')}`}.`;
    void callAndNotify('partition', cut, words);
  };

  return (
    <figure class="ring">
      {/* biome-ignore lint/a11y/useSemanticElements: a drawing can be no fieldset. */}
      <svg
        viewBox={now.nodes.length <= MAX_NAMES ? VIEW_BOX : LARGE_VIEW_BOX}
        role="group"
        aria-label={`Diagram of ${countWithNoun(now.nodes.length, 'node')}. The Nodes tab lists them.`}
        onPointerDown={begin}
        onPointerMove={draw}
        onPointerUp={end}
        onPointerCancel={() => {
          drawn.value = null;
        }}
      >
        {!isStandalone.value && <Slots now={now} />}
        <Partitions partitions={partitions} placed={placed} />
        {now.group !== undefined && <SentinelArrows placed={placed} />}
        <Links placed={placed} />
        <Messages now={now} placed={placed} />
        {placed.map((place) => (
          <NodeMark
            key={place.node.name}
            {...place}
            label={now.nodes.length <= MAX_NAMES ? 'beside' : labelled.has(place) ? 'radial' : 'none'}
            caption={now.group === undefined ? null : captionOf(place.node, now)}
            isPartitioned={partitioned.has(place.node.name)}
            isCut={cut?.group.includes(place.node.name) === true}
          />
        ))}
        {now.group === undefined && <Middle now={now} />}
        {line !== null && length(line) >= SHORTEST_LINE && (
          <line class="cut" x1={line.from.x} y1={line.from.y} x2={line.to.x} y2={line.to.y} />
        )}
      </svg>
      <figcaption>
        {`Filled circles are ${now.group === undefined ? 'masters' : 'primaries'}, and hollow circles are replicas. `}
        {now.nodes.some(hasUnservedSlots) &&
          'No node serves the slots of a faded arc, because their master is stopped or paused. '}
        {now.group !== undefined &&
          'An arrow points at the node that a Sentinel gives to clients. A plain line is replication. '}
        {now.nodes.some(
          (node) =>
            now.group !== undefined && node.state === 'running' && captionOf(node, now) === OLD_PRIMARY,
        ) && 'An old primary still accepts writes, and loses them when a Sentinel makes it a replica. '}
        {isSourceLive.value &&
          'A click on a node offers Kill and Pause. To create a network partition, drag a line across the diagram or between two nodes.'}
      </figcaption>
    </figure>
  );
}

/** The notable nodes first, then as many nodes of the outer row as fit. */
function withRoomForName(
  placed: readonly PlacedNode[],
  isNotable: (node: UiNode) => boolean,
): ReadonlySet<PlacedNode> {
  const chosen: PlacedNode[] = [];
  const outer = placed.filter(({ node }) => node.name === node.shard);
  for (const place of [...placed.filter(({ node }) => isNotable(node)), ...outer])
    if (chosen.every(({ angle }) => Math.abs(angle - place.angle) >= NAME_ANGLE)) chosen.push(place);
  return new Set(chosen);
}

/** The partition that a line describes: between the two nodes that it joins, or around all nodes on one side of it. */
function partitionOf(
  line: Drawn,
  placed: readonly PlacedNode[],
): { readonly group: readonly string[]; readonly others?: readonly string[] } | null {
  const end = nodeAt(line.to, placed)?.node.name;
  if (line.start !== null && end !== undefined)
    return line.start === end ? null : { group: [line.start], others: [end] };
  const group = nodesCutOffByLine(line.from, line.to, placed);
  return group.length === 0 ? null : { group };
}

function nodeAt(point: Point, placed: readonly PlacedNode[]): PlacedNode | undefined {
  return placed.find(({ x, y, size }) => Math.hypot(x - point.x, y - point.y) <= size + 5);
}

function length({ from, to }: Drawn): number {
  return Math.hypot(to.x - from.x, to.y - from.y);
}

function pointOf(event: TargetedPointerEvent<SVGSVGElement>): Point {
  const matrix = event.currentTarget.getScreenCTM()?.inverse();
  return new DOMPoint(event.clientX, event.clientY).matrixTransform(matrix);
}

function Links({ placed }: { readonly placed: readonly PlacedNode[] }): JSX.Element {
  const byName = new Map(placed.map((place) => [place.node.name, place]));
  return (
    <g>
      {placed.map((place) => {
        const master = byName.get(place.node.master ?? '');
        if (master === undefined) return null;
        const { isLinked, lag, name } = place.node;
        return (
          <line
            key={name}
            class={isLinked ? 'link' : 'link broken'}
            x1={master.x}
            y1={master.y}
            x2={place.x}
            y2={place.y}
          >
            <title>{`${name} ${isLinked ? `replicates ${master.node.name}, ${lag ?? 0} bytes behind` : `has no link to ${master.node.name}`}`}</title>
          </line>
        );
      })}
    </g>
  );
}

function Messages({
  now,
  placed,
}: {
  readonly now: UiState;
  readonly placed: readonly PlacedNode[];
}): JSX.Element {
  const byName = new Map(placed.map((place) => [place.node.name, place]));
  const places = new Map<string, number>();
  const partitions = partitionsOf(now);
  return (
    <g>
      {now.messages.map((message) => {
        const [from, to] = [byName.get(message.from ?? ''), byName.get(message.to ?? '')];
        if (from === undefined || to === undefined) return null;
        // Lines for the messages that a partition holds back would look like working links.
        if (partitions.some((partition) => partitionBlocks(partition, from.node.name, to.node.name)))
          return null;
        const way = `${message.from} ${message.to}`;
        const place = places.get(way) ?? 0;
        places.set(way, place + 1);
        const share = 0.75 / (1 + place * 0.25);
        return (
          <g key={message.number} class="message">
            <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
            <circle cx={from.x + (to.x - from.x) * share} cy={from.y + (to.y - from.y) * share} r="5">
              <title>{`${message.type} from ${message.from} to ${message.to}`}</title>
            </circle>
          </g>
        );
      })}
    </g>
  );
}

interface MarkProps extends PlacedNode {
  readonly label: 'beside' | 'radial' | 'none';
  /** A second line for a label beside the node. */
  readonly caption: string | null;
  readonly isPartitioned: boolean;
  readonly isCut: boolean;
}

/**
 * A master is a disc, a replica a smaller ring, a Sentinel a square; a stopped node is crossed out, and a paused one has two bars. It renders
 * again only when the node has changed.
 */
function NodeMark({ node, x, y, size, angle, label, caption, isPartitioned, isCut }: MarkProps): JSX.Element {
  const isChosen = selectedNodeName.value === node.name;
  const radius = node.role === 'master' ? size : size * 0.75;
  const classes = [
    'node',
    node.role,
    node.state,
    isChosen ? 'chosen' : '',
    isCut || isPartitioned ? 'parted' : '',
  ];
  const outwards = { x: Math.sin(angle), y: -Math.cos(angle) };
  const labelX = x + outwards.x * (caption === null ? radius + 7 : size + 18);
  const labelY = y + 5 + (caption === null ? outwards.y * (radius + 12) : outwards.y * (size + 27) - 10);
  const anchor = outwards.x > 0.35 ? 'start' : outwards.x < -0.35 ? 'end' : 'middle';
  const choose = (): void => {
    selectedNodeName.value = isChosen ? null : node.name;
  };
  const button = (
    // biome-ignore lint/a11y/useSemanticElements: there are no buttons in SVG.
    <g
      class={classes.filter((one) => one !== '').join(' ')}
      style={`--hue: ${hueOf(node)}`}
      role="button"
      tabindex={0}
      aria-pressed={isChosen}
      aria-label={`${nodeLabelText(node)}${isPartitioned ? ', partitioned' : ''}`}
      onKeyDown={(event) => {
        if (event.key !== 'Enter' && event.key !== ' ') return;
        event.preventDefault();
        choose();
      }}
    >
      <title>{nodeLabelText(node)}</title>
      <circle class="hit" cx={x} cy={y} r={Math.max((node.role === 'sentinel' ? size : radius) + 4, 9)} />
      {node.role === 'sentinel' ? (
        <rect class="mark" x={x - radius} y={y - radius} width={2 * radius} height={2 * radius} rx="3" />
      ) : (
        <circle class="mark" cx={x} cy={y} r={radius} />
      )}
      {node.state === 'stopped' && (
        <path
          class="sign"
          d={`M${x - radius * 0.5} ${y - radius * 0.5}l${radius} ${radius}m0 ${-radius}l${-radius} ${radius}`}
        />
      )}
      {node.state === 'paused' && (
        <path
          class="sign"
          d={`M${x - radius * 0.3} ${y - radius * 0.5}v${radius}m${radius * 0.6} 0v${-radius}`}
        />
      )}
      {label === 'radial' && (
        <text
          class="radial"
          transform={`translate(${x + outwards.x * (radius + 7)} ${y + outwards.y * (radius + 7)}) rotate(${(angle * 180) / Math.PI + (outwards.x < 0 ? 90 : -90)})`}
          text-anchor={outwards.x < 0 ? 'end' : 'start'}
          dy="0.36em"
        >
          {nodeLabel(node.name)}
        </text>
      )}
      {label === 'beside' && (
        <text x={labelX} y={labelY} text-anchor={anchor}>
          {nodeLabel(node.name)}
        </text>
      )}
    </g>
  );
  if (caption === null || label !== 'beside') return button;
  // Outside the button, whose visible text must be a part of its accessible name.
  return (
    <>
      {button}
      <text class="caption" x={labelX} y={labelY} dy="1.3em" text-anchor={anchor}>
        {caption}
      </text>
    </>
  );
}

export function nodeLabelText(node: UiNode): string {
  return `${node.name}, ${roleText(node)}, ${node.state}`;
}

function Middle({ now }: { readonly now: UiState }): JSX.Element {
  const running = now.nodes.filter(({ state }) => state === 'running');
  const masters = running.filter(({ role }) => role === 'master').length;
  const down = ['stopped', 'paused'].flatMap((state) => {
    const { length } = now.nodes.filter((node) => node.state === state);
    return length === 0 ? [] : `${length} ${state}`;
  });
  const lines = [
    `${countWithNoun(masters, 'master')}, ${countWithNoun(running.length - masters, 'replica')}`,
    ...(down.length === 0 ? [] : [down.join(', ')]),
    keysText(now.nodes),
  ];
  return (
    <g class="middle">
      {lines.map((line, index) => (
        <text key={line} x={CENTRE} y={CENTRE - 6 + 24 * index} text-anchor="middle">
          {line}
        </text>
      ))}
    </g>
  );
}

/** The number of keys on the masters, without the old copies on those that have been replaced. */
function keysText(nodes: readonly UiNode[]): string {
  const masters = nodes.filter(({ role, replacedBy }) => role === 'master' && replacedBy === null);
  const total = masters.reduce((sum, { keys }) => sum + keys, 0);
  if (masters.length > 0 && masters.every(({ hasKeyCount }) => hasKeyCount))
    return countWithNoun(total, 'key');
  return total === 0 ? 'keys unknown' : `at least ${countWithNoun(total, 'key')}`;
}
