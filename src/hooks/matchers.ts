/** Assertions about clusters for `expect.extend()` of vitest and Jest. */

import { hazardTable, unacceptedHazardFilter } from '../api/hazard-report.js';
import type { AcceptedHazard, ClusterHazard } from '../api/types/hazards.js';
import { checkOptions } from '../base/arguments.js';
import { abbreviateSlotRanges, slotRangeText } from '../base/slot-text.js';
import { type RemoteNode, slotForKey, type TestNode } from '../index.js';

/** A node in this process, or a node of a shared cluster. */
type AnyNode = TestNode | RemoteNode;

export interface MatcherResult {
  readonly pass: boolean;
  readonly message: () => string;
}

/** A matcher as vitest and Jest call it. */
type Matcher<Arguments extends readonly unknown[]> = (
  this: unknown,
  received: unknown,
  ...expected: Arguments
) => MatcherResult | Promise<MatcherResult>;

export interface ClusterSafeOptions {
  /** Known hazards, which do not fail the assertion. */
  readonly accept?: readonly AcceptedHazard[];
}

/** What the matchers add to `expect()`. */
export interface ClusterMatchers<Result = void> {
  /** Asserts that the node is running and serves the slot in its own view. */
  toOwnSlot(slot: number): Result;
  /** Asserts that the node serves the key's slot. */
  toOwnKey(key: string): Result;
  /** Asserts that the node is running and considers itself a master. */
  toBeMaster(): Result;
  /** Asserts that the node is running and considers itself a replica of that master. */
  toBeReplicaOf(master: TestNode | RemoteNode): Result;
  /**
   * Asserts that all running nodes and Sentinels agree on roles, slots, epochs and failures. Await it for a
   * shared handle.
   */
  toHaveOneView(): Result;
  /**
   * The clients of a server or cluster that was started with `hazards: true` did nothing that breaks on a cluster. Await it
   * for a shared handle.
   * @example
   * expect(server).toBeClusterSafe({ accept: ['hot-slot', { command: 'FLUSHDB' }] });
   */
  toBeClusterSafe(options?: ClusterSafeOptions): Result;
}

/**
 * @example
 * expect.extend(clusterMatchers);
 * expect(cluster.masters[0]).toOwnSlot(0);
 * expect(cluster).toHaveOneView();
 */
export const clusterMatchers: {
  readonly toOwnSlot: Matcher<[number]>;
  readonly toOwnKey: Matcher<[string]>;
  readonly toBeMaster: Matcher<[]>;
  readonly toBeReplicaOf: Matcher<[AnyNode]>;
  readonly toHaveOneView: Matcher<[]>;
  readonly toBeClusterSafe: Matcher<[ClusterSafeOptions?]>;
} = {
  toBeClusterSafe: (received, options = {}) => {
    const call = 'toBeClusterSafe()';
    checkOptions(call, options, ['accept']);
    const isNew = unacceptedHazardFilter(call, options.accept ?? []);
    const handle = received as { clusterHazards?(): ClusterHazard[] | Promise<ClusterHazard[]> } | null;
    const hazards = handle?.clusterHazards?.();
    if (hazards === undefined) throw new TypeError(`${call} expects a server or a cluster`);
    return Array.isArray(hazards)
      ? safety(hazards.filter(isNew))
      : hazards.then((all) => safety(all.filter(isNew)));
  },
  toOwnSlot: (received, slot) => ownership(nodeOf(received, 'toOwnSlot'), slot, `slot ${slot}`),
  toOwnKey: (received, key) =>
    ownership(nodeOf(received, 'toOwnKey'), slotForKey(key), `the slot of '${key}', ${slotForKey(key)}`),
  toBeMaster: (received) => {
    const node = nodeOf(received, 'toBeMaster');
    return verdict(node.isRunning && node.role === 'master', node.name, 'to be a master', describeRole(node));
  },
  toBeReplicaOf: (received, master) => {
    const node = nodeOf(received, 'toBeReplicaOf');
    const pass = node.isRunning && node.role === 'replica' && node.master === master;
    return verdict(pass, node.name, `to be a replica of ${master.name}`, describeRole(node));
  },
  toHaveOneView: (received) => {
    const handle = received as { problem?(of: 'converged'): string | null | Promise<string | null> } | null;
    if (typeof handle?.problem !== 'function')
      throw new TypeError('toHaveOneView() expects a cluster, a server or a Sentinel group');
    const problem = handle.problem('converged');
    return typeof problem === 'string' || problem === null ? oneView(problem) : problem.then(oneView);
  },
};

function safety(listed: readonly ClusterHazard[]): MatcherResult {
  const hazards = listed.filter(({ advice }) => advice !== true);
  const fact = hazards.length === 0 ? 'found no hazard' : `found:\n${hazardTable(hazards)}`;
  return verdict(hazards.length === 0, 'the clients', 'to be cluster-safe', fact);
}

function oneView(problem: string | null): MatcherResult {
  return verdict(problem === null, 'the cluster', 'to have one view', problem ?? 'all running nodes agree');
}

function ownership(node: AnyNode, slot: number, what: string): MatcherResult {
  const pass = node.isRunning && node.slots.some(([first, last]) => first <= slot && slot <= last);
  const ranges = node.slots.map(slotRangeText);
  const serves = ranges.length === 0 ? 'it serves none' : `it serves ${abbreviateSlotRanges(ranges)}`;
  return verdict(pass, node.name, `to serve ${what}`, node.isRunning ? serves : 'it is not running');
}

function describeRole(node: AnyNode): string {
  if (!node.isRunning) return 'it is not running';
  return node.role === 'replica'
    ? `it is a replica of ${node.master?.name ?? 'an unknown node'}`
    : `it is a ${node.role}`;
}

function verdict(pass: boolean, subject: string, expectation: string, fact: string): MatcherResult {
  const not = pass ? 'not ' : '';
  return { pass, message: () => `expected ${subject} ${not}${expectation}, but ${fact}` };
}

function nodeOf(received: unknown, matcher: string): AnyNode {
  const node = received as Partial<AnyNode> | null;
  if (typeof node?.command !== 'function' || !Array.isArray(node.slots))
    throw new TypeError(`${matcher}() expects a node of a cluster, such as cluster.masters[0]`);
  return node as AnyNode;
}
