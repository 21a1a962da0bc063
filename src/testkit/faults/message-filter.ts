/** Which messages a fault is about: options of tests, checked and turned into a question to each frame. */

import { invalid } from '../../base/arguments.js';
import { answersAtOnce } from '../../base/at-once.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { FrameInfo } from '../../network/network.js';
import type { HitOptions } from '../../protocol/types/faults.js';
import type { OneOrMore } from '../../protocol/types/nodes.js';
import type { Random } from '../../time/random.js';
import type { TestNode } from '../nodes/test-node.js';
import type { MessageFilter } from '../types.js';
import { type MessageNames, messageOf, typeOfFrame } from './message.js';

export type FramePredicate = (frame: FrameInfo) => boolean;

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function framePredicate(
  call: string,
  filter: MessageFilter & HitOptions,
  names: MessageNames,
): FramePredicate {
  const from = hostsOf(filter.from);
  const to = hostsOf(filter.to);
  const between = hostsOf(filter.between);
  const scopes = scopesOfFilter(filter);
  const types = filter.type === undefined ? null : new Set(listOf(filter.type));
  checkWay(call, from, to, between);
  const { match } = filter;
  const matches = match === undefined ? null : answersAtOnce(call, 'match', match, 'a message');
  return (frame) =>
    scopes.has(frame.traffic as 'bus') &&
    (from === null || from.has(frame.from)) &&
    (to === null || to.has(frame.to)) &&
    (between === null || (between.has(frame.from) && between.has(frame.to))) &&
    (types === null ? frame.step === 'data' : types.has(typeOfFrame(frame))) &&
    (matches === null || matches(messageOf(frame, names)));
}

/** The links that a filter applies to. Type STREAM exists only on replication links, so it implies them. */
export function scopesOfFilter(filter: MessageFilter): ReadonlySet<'bus' | 'replication'> {
  const scopes = new Set(listOf(filter.scope ?? 'bus'));
  if (listOf(filter.type ?? []).includes('STREAM')) scopes.add('replication');
  return scopes;
}

/** No node sends messages to itself. */
function checkWay(call: string, ...given: readonly (ReadonlySet<string> | null)[]): void {
  const [from, to, between] = given;
  const isAlone = (nodes: ReadonlySet<string> | null | undefined): boolean => nodes?.size === 1;
  if (isAlone(between)) invalid(call, 'between needs two nodes or more');
  if (isAlone(from) && isAlone(to) && [...(from ?? [])][0] === [...(to ?? [])][0])
    invalid(call, 'from and to are the same node, which sends nothing to itself');
}

/** Counts what a fault could take effect on, and says when it does. */
export class HitRule {
  readonly #options: HitOptions;
  readonly #random: Random;
  #seen = 0;
  #hits = 0;

  constructor(options: HitOptions, random: Random) {
    this.#options = options;
    this.#random = random;
  }

  /** It took effect as often as it may. */
  get isSpent(): boolean {
    const { times } = this.#options;
    return times !== undefined && this.#hits >= times;
  }

  /** What comes next may be treated otherwise than what came last. */
  get isFickle(): boolean {
    const { times, after, probability = 1 } = this.#options;
    if (this.isSpent || probability === 0) return false;
    return times !== undefined || this.#seen < (after ?? 0) || probability < 1;
  }

  takesEffect(): boolean {
    const { after = 0, probability } = this.#options;
    if (this.isSpent) return false;
    if (this.#seen++ < after) return false;
    if (probability !== undefined && this.#random.fraction() >= probability) return false;
    this.#hits++;
    return true;
  }
}

/** The names of nodes for the network's rules; null when none are given. */
function hostsOf(given: OneOrMore<TestNode> | undefined): ReadonlySet<string> | null {
  return given === undefined ? null : new Set(listOf(given).map(({ name }) => name));
}

export function listOf<T>(given: OneOrMore<T>): readonly T[] {
  return Array.isArray(given) ? (given as readonly T[]) : [given as T];
}

/** In words, for the timeline. */
export function describeFilter(filter: MessageFilter & HitOptions): string {
  const { from, to, between, scope = 'bus', type, match } = filter;
  const names = (nodes: OneOrMore<TestNode>): string =>
    listOf(nodes)
      .map(({ name }) => name)
      .join(', ');
  return describeHits(filter, [
    type === undefined ? `${listOf(scope).join(' and ')} messages` : `${listOf(type).join(', ')} messages`,
    from === undefined ? '' : `from ${names(from)}`,
    to === undefined ? '' : `to ${names(to)}`,
    between === undefined ? '' : `between ${names(between)}`,
    match === undefined ? '' : 'that match',
  ]);
}

/** Joins the parts of a description, and adds how often the fault triggers. */
export function describeHits({ times, after, probability }: HitOptions, parts: readonly string[]): string {
  return [
    ...parts,
    probability === undefined ? '' : `with probability ${probability}`,
    times === undefined ? '' : `${times} time(s)`,
    after === undefined ? '' : `after the first ${after}`,
  ]
    .filter((part) => part !== '')
    .join(' ');
}

const REPLICATION_TYPES = ['STREAM', 'CONNECT', 'ACCEPT', 'CLOSE'];

/** Nodes without cluster mode have no bus, so a filter means their replication streams. */
export function withDefaultScope<Filter extends MessageFilter>(
  filter: Filter,
  [first]: readonly TestNode[],
): Filter {
  if (first?.busPort !== 0) return filter;
  const scope = filter.scope ?? 'replication';
  const canMatch = listOf(filter.type ?? 'STREAM').some((type) => REPLICATION_TYPES.includes(type));
  if (canMatch && listOf(scope).includes('replication')) return { ...filter, scope };
  throw new RedisTestClusterError(
    'UNSUPPORTED',
    'a standalone server has no cluster bus. Omit scope and type to match its replication streams.',
  );
}
