/** The lines of CLUSTER NODES, CLUSTER REPLICAS and nodes.conf (cluster.c, clusterGenNodeDescription). https://redis.io/docs/latest/commands/cluster-nodes/ */
import type { ByteString } from '../../resp/byte-string.js';
import { VerbatimReply } from '../../resp/reply.js';
import type { ClusterState } from '../cluster-state.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { NodeDescription } from '../membership/node-description.js';
import { NodeFlag } from '../membership/node-flags.js';
import type { SlotSet } from '../slots/slot-bitmap.js';
import { type AskingClient, ipForClient, portForClient } from './endpoint.js';

/** The flags that CLUSTER NODES shows, in the order in which it prints them. */
const FLAG_NAMES = [
  [NodeFlag.MYSELF, 'myself'],
  [NodeFlag.MASTER, 'master'],
  [NodeFlag.REPLICA, 'slave'],
  [NodeFlag.PFAIL, 'fail?'],
  [NodeFlag.FAIL, 'fail'],
  [NodeFlag.HANDSHAKE, 'handshake'],
  [NodeFlag.NOADDR, 'noaddr'],
  [NodeFlag.NOFAILOVER, 'nofailover'],
] as const;

/** The reply of CLUSTER NODES: `nodes` are all known ones, including those in handshake. */
export function describeNodes(
  state: ClusterState,
  askingClient: AskingClient,
  nodes: readonly ClusterNode[] = state.nodes.list,
): VerbatimReply {
  let lines = '';
  for (const node of nodes) lines += `${describeNode(state, node, askingClient)}\n`;
  return new VerbatimReply('txt', lines);
}

/** One line of CLUSTER NODES, without the line ending. */
export function describeNode(state: ClusterState, node: ClusterNode, askingClient: AskingClient): ByteString {
  const port = portForClient(state.host.config, node, askingClient);
  const address = `${ipForClient(node, askingClient)}:${port}@${node.busPort}`;
  return formatNodeLine(
    nodeLineOf(state, node),
    node.hostname === '' ? address : `${address},${node.hostname}`,
  );
}

export function formatNodeAddress({ ip, busPort }: NodeDescription, port: number): ByteString {
  return `${ip}:${port}@${busPort}`;
}

/** The fields of a node's line at one moment. */
export interface NodeLine {
  readonly id: string;
  readonly description: NodeDescription;
  readonly flags: number;
  readonly masterId: string | null;
  readonly pingSentMs: number;
  readonly pongReceivedMs: number;
  readonly epoch: number;
  readonly isConnected: boolean;
  readonly slots: SlotSet;
  /** Migrating and importing slots, which appear only on a node's own line. */
  readonly openSlots: string;
}

export function nodeLineOf(state: ClusterState, node: ClusterNode): NodeLine {
  const master = node.replicaOf;
  return {
    id: node.id,
    description: node.description,
    flags: node.flags,
    masterId: master === null ? null : master.id,
    pingSentMs: node.pingSentMs,
    pongReceivedMs: node.pongReceivedMs,
    epoch: node.isReplica && master !== null ? master.configEpoch : node.configEpoch,
    isConnected: node.hasLink || node.isMyself,
    slots: node.slots.snapshot(),
    openSlots: node.isMyself ? openSlots(state) : '',
  };
}

/** Formats a line. @param address the address field, which has more parts in nodes.conf than in CLUSTER NODES. */
export function formatNodeLine(line: NodeLine, address: ByteString): ByteString {
  return (
    `${line.id} ${address} ${flagNames(line.flags)} ${line.masterId ?? '-'}` +
    ` ${line.pingSentMs} ${line.pongReceivedMs} ${line.epoch} ${line.isConnected ? 'connected' : 'disconnected'}` +
    slotRangesOf(line.slots) +
    line.openSlots
  );
}

export function flagNames(flags: number): string {
  let names = '';
  for (const [flag, name] of FLAG_NAMES) {
    if ((flags & flag) !== 0) names += names === '' ? name : `,${name}`;
  }
  return names === '' ? 'noflags' : names;
}

/** The flag a name in nodes.conf stands for, 0 for `noflags`; undefined when there is no such flag. */
export function flagOfName(name: string): number | undefined {
  const wanted = name.toLowerCase();
  if (wanted === 'noflags') return 0;
  return FLAG_NAMES.find(([, known]) => known === wanted)?.[0];
}

/** Caches the text of each slot set, because it can be long and nodes.conf is written often. */
const rangeTexts = new WeakMap<SlotSet, string>();

function slotRangesOf(slots: SlotSet): string {
  let text = rangeTexts.get(slots);
  if (text === undefined) {
    text = slots.ranges.map(([start, end]) => (start === end ? ` ${start}` : ` ${start}-${end}`)).join('');
    rangeTexts.set(slots, text);
  }
  return text;
}

function openSlots(state: ClusterState): string {
  const { migratingTo, importingFrom } = state.slots;
  if (migratingTo.size === 0 && importingFrom.size === 0) return '';
  const open = new Set([...migratingTo.keys(), ...importingFrom.keys()]);
  let text = '';
  for (const slot of [...open].sort((first, second) => first - second)) {
    const target = migratingTo.get(slot);
    text +=
      target === undefined ? ` [${slot}-<-${importingFrom.get(slot)!.id}]` : ` [${slot}->-${target.id}]`;
  }
  return text;
}
