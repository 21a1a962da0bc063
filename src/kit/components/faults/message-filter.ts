/** Selects the messages between nodes that a fault or a recording applies to. */

import type { TopologyKind } from '../../../api/capabilities.js';
import { TOPOLOGIES } from '../../../api/topologies.js';
import type { HitOptions } from '../../../api/types/faults.js';
import type { OneOrMore } from '../../../api/types/nodes.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { requireSyncCallback } from '../../../base/sync-callback.js';
import type { FrameInfo } from '../../../server/virtual-network/network.js';
import type { TestNode } from '../nodes/test-node.js';
import type { MessageFilter } from '../types.js';
import { type MessageNames, messageOfFrame, typeOfFrame } from './message.js';
import { describeTrigger } from './triggers.js';

export type FramePredicate = (frame: FrameInfo) => boolean;

/** The filter of a link fault. `withinShard` is internal, and leaves out the queries of modules and atomic slot migrations. */
export type LinkFilter = MessageFilter & HitOptions & { readonly withinShard?: boolean };

/**
 * Builds a predicate for the network frames that match a message filter.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function framePredicate(call: string, filter: LinkFilter, names: MessageNames): FramePredicate {
  const from = hostsOf(filter.from);
  const to = hostsOf(filter.to);
  const between = hostsOf(filter.between);
  const scopes = linkKindsOf(filter);
  const types = filter.type === undefined ? null : new Set(toArray(filter.type));
  if (between?.size === 1) throwInvalidArgument(call, 'between needs two nodes or more');
  if (from !== null && to !== null && new Set([...from, ...to]).size === 1)
    throwInvalidArgument(call, 'from and to are the same node, which sends nothing to itself');
  const { match } = filter;
  const matches = match === undefined ? null : requireSyncCallback(call, 'match', match);
  return (frame) =>
    scopes.has(frame.traffic as 'bus') &&
    !(filter.withinShard && frame.isBetweenShards) &&
    (from === null || from.has(frame.from)) &&
    (to === null || to.has(frame.to)) &&
    (between === null || (between.has(frame.from) && between.has(frame.to))) &&
    (types === null ? frame.step === 'data' : types.has(typeOfFrame(frame))) &&
    (matches === null || matches(messageOfFrame(frame, names)));
}

/** The links that a filter applies to. Type STREAM exists only on replication links, so it implies them. */
export function linkKindsOf(filter: MessageFilter): ReadonlySet<'bus' | 'replication'> {
  const scopes = new Set(toArray(filter.scope ?? 'bus'));
  if (toArray(filter.type ?? []).includes('STREAM')) scopes.add('replication');
  return scopes;
}

/** The names of nodes for the network's rules; null when none are given. */
function hostsOf(given: OneOrMore<TestNode> | undefined): ReadonlySet<string> | null {
  return given === undefined ? null : new Set(toArray(given).map(({ name }) => name));
}

export function toArray<T>(given: OneOrMore<T>): readonly T[] {
  return Array.isArray(given) ? (given as readonly T[]) : [given as T];
}

/** Describes a message filter in words, for the timeline. */
export function describeFilter(filter: MessageFilter & HitOptions): string {
  const { from, to, between, scope = 'bus', type, match } = filter;
  const names = (nodes: OneOrMore<TestNode>): string => [...(hostsOf(nodes) ?? [])].join(', ');
  return describeTrigger(filter, [
    type === undefined ? `${toArray(scope).join(' and ')} messages` : `${toArray(type).join(', ')} messages`,
    from === undefined ? '' : `from ${names(from)}`,
    to === undefined ? '' : `to ${names(to)}`,
    between === undefined ? '' : `between ${names(between)}`,
    match === undefined ? '' : 'that match',
  ]);
}

const REPLICATION_TYPES = ['STREAM', 'CONNECT', 'ACCEPT', 'CLOSE'];

/** Makes a filter default to the replication streams if the nodes have no cluster bus. */
export function withDefaultScope<Filter extends MessageFilter>(
  filter: Filter,
  { kind }: { readonly kind: TopologyKind },
): Filter {
  const { hasClusterMode, label } = TOPOLOGIES[kind];
  if (hasClusterMode) return filter;
  const scope = filter.scope ?? 'replication';
  const canMatch = toArray(filter.type ?? 'STREAM').some((type) => REPLICATION_TYPES.includes(type));
  if (canMatch && toArray(scope).includes('replication')) return { ...filter, scope };
  throw new RedisTestClusterError(
    'UNSUPPORTED',
    `${label} has no cluster bus. Omit scope and type to match its replication streams.`,
  );
}
