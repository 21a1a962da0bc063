/** The nodes.conf files of a formed cluster, as redis-cli --cluster create leaves them: nodes started with these need no handshakes. */

import { slotRangeText } from '../../../base/slot-text.js';
import { SLOT_COUNT } from '../../../server/cluster/constants.js';
import { PreconfiguredView } from '../../../server/cluster/membership/preconfigured-view.js';
import type { SlotRanges } from '../../../server/cluster/slots/slot-bitmap.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import { since } from '../../../server/releases/since.js';
import type { Random } from '../../../server/time/random.js';
import type { NodeAddress } from '../../backends/backend.js';

/** Matches the releases whose nodes.conf has fields for the second port and the shard id. */
const savesBothPorts = since('7.2');

/** A master and its replicas, as a cluster starts with them. */
export interface InitialShard {
  readonly replicas: number;
  /** Default: an even share. */
  readonly slots?: SlotRanges | undefined;
  /** The ids of the master and then of its replicas. Default: random ones. */
  readonly ids?: readonly string[];
}

/** The place of a node: the index of its shard, and 0 for the master, 1 for the first replica, and so on. */
interface NodePosition {
  readonly shard: number;
  readonly round: number;
}

export interface PlannedNode {
  readonly id: string;
  readonly shardId: string;
  readonly ip: string;
  readonly port: number;
  readonly busPort: number;
  /** Index of the master this node replicates; null for a master. */
  readonly masterIndex: number | null;
  readonly slots: SlotRanges;
  readonly configEpoch: number;
}

/** The order of the nodes, as redis-cli assigns them: the masters, then each master's first replica, and so on. */
export function nodeOrderOf(shards: readonly InitialShard[]): NodePosition[] {
  return shards
    .flatMap(({ replicas }, shard) => Array.from({ length: 1 + replicas }, (_, round) => ({ shard, round })))
    .sort((one, other) => one.round - other.round);
}

/** Assigns ids, slots and epochs as redis-cli does. @param addresses one for each seat. */
export function planCluster(
  addresses: readonly NodeAddress[],
  shards: readonly InitialShard[],
  random: Random,
): PlannedNode[] {
  const shardIds = shards.map(() => random.hex(40));
  const evenShares = evenSlotRanges(shards.length);
  return nodeOrderOf(shards).map(({ shard, round }, index) => {
    const { ids, slots = evenShares.slice(shard, shard + 1) } = shards[shard] as InitialShard;
    const isMaster = round === 0;
    return {
      ...(addresses[index] as NodeAddress),
      id: ids?.[round] ?? random.hex(40),
      shardId: shardIds[shard] as string,
      masterIndex: isMaster ? null : shard,
      slots: isMaster ? slots : [],
      configEpoch: isMaster ? index + 1 : 0,
    };
  });
}

/**
 * The slot range of each master, as clusterManagerCommandCreate of redis-cli.c computes it. It adds in single
 * precision, which affects the result with many masters.
 */
export function evenSlotRanges(masters: number): (readonly [number, number])[] {
  const share = Math.fround(SLOT_COUNT / masters);
  const ranges: (readonly [number, number])[] = [];
  let first = 0;
  let cursor = 0;
  for (let index = 0; index < masters; index++) {
    cursor = Math.fround(cursor + share);
    const last = index === masters - 1 ? SLOT_COUNT - 1 : Math.round(Math.fround(cursor - 1));
    ranges.push([first, last]);
    first = last + 1;
  }
  return ranges;
}

interface NodesConfForm {
  readonly version: RedisVersion;
  readonly tls?: boolean;
  /** The time of the last pong from every node, in Unix milliseconds; 0 for never. */
  readonly heardAtMs?: number;
}

/**
 * The nodes.conf of each planned node; the files differ only in the flag `myself`. The current epoch is the
 * number of nodes, because redis-cli gives every node an epoch, replicas too.
 */
export function renderNodesConfs(nodes: readonly PlannedNode[], form: NodesConfForm): string[] {
  const nodesConf = nodesConfRenderer(nodes, form);
  return nodes.map((_, index) => nodesConf(index));
}

/** Returns a function that renders the nodes.conf of the node with a given index. */
export function nodesConfRenderer(
  nodes: readonly PlannedNode[],
  form: NodesConfForm,
): (index: number) => string {
  let lines: readonly string[] | null = null;
  return (index) => {
    lines ??= nodes.map((node) => lineOf(node, nodes, form));
    const own = lines[index] as string;
    const file = lines.with(index, own.replace(/ (master|slave) /, ' myself,$1 '));
    return `${file.join('\n')}\nvars currentEpoch ${nodes.length} lastVoteEpoch 0\n`;
  };
}

/** The planned cluster as an in-memory view that all nodes share. */
export function formedViewOf(nodes: readonly PlannedNode[], tls: boolean): PreconfiguredView {
  return new PreconfiguredView(
    nodes.map((node, index) => ({
      ...node,
      port: tls ? 0 : node.port,
      tlsPort: tls ? node.port : 0,
      configEpoch: index + 1,
    })),
  );
}

function lineOf(
  node: PlannedNode,
  nodes: readonly PlannedNode[],
  { version, tls = false, heardAtMs = 0 }: NodesConfForm,
): string {
  const master = node.masterIndex === null ? null : (nodes[node.masterIndex] as PlannedNode);
  const plainPort = tls && savesBothPorts(version) ? 0 : node.port;
  const aux = savesBothPorts(version) ? `,,tls-port=${tls ? node.port : 0},shard-id=${node.shardId}` : '';
  return [
    node.id,
    `${node.ip}:${plainPort}@${node.busPort}${aux}`,
    master === null ? 'master' : 'slave',
    master?.id ?? '-',
    '0',
    String(heardAtMs),
    String((master ?? node).configEpoch),
    'connected',
    ...node.slots.map(slotRangeText),
  ].join(' ');
}
