/**
 * Keeps the waits of a large cluster cheap. A wait checks its goal after every step of the clock, and a full
 * check compares all pairs of nodes. So it first checks whether the obstacle that it found last still stands.
 */

import type { Kit } from '../../components/kit.js';
import { clusterStateOf } from '../../components/nodes/cluster-state-of.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { ExtendableCondition } from '../../components/time/conditions.js';

/** In a cluster of up to this many nodes, news spreads well within the usual limit of a wait. */
export const FEW_NODES = 32;
/**
 * What each node adds to the longest wait for news. A node learns the role and offset of another only from a
 * direct ping, and may ping as little as one random node per second. The last of n nodes then hears the news
 * after about n * ln(n) / 2 seconds, which is a third of the limit for 1,000 nodes.
 */
const NEWS_MS_PER_NODE = 10_000;

/** One thing that keeps a goal from holding. */
export interface WaitObstacle {
  /** A quick check. It may be true only if a full search would find an obstacle too. */
  stands(): boolean;
  /** Whether it ends by itself, when a node gets a message that no fault keeps from it. */
  readonly isNews?: () => boolean;
  /** The node whose heartbeat carries that news. */
  readonly subject?: TestNode;
}

/** The nodes that a goal is about. They can change during the wait. */
export interface NodeSubset {
  readonly nodes: readonly TestNode[];
  /** Whether `nodes` has both. It may answer false if it would take long to find out. */
  has(one: TestNode, other?: TestNode): boolean;
}

/** The members that `counts` selects. */
export function nodeSubsetOf(members: readonly TestNode[], counts: (node: TestNode) => boolean): NodeSubset {
  const has = (node: TestNode): boolean => counts(node) && members.includes(node);
  return {
    get nodes() {
      return members.filter(counts);
    },
    has: (one, other) => has(one) && (other === undefined || has(other)),
  };
}

/**
 * A goal that holds when there is no obstacle.
 * @param search yields the obstacles one by one, so that a check can stop at the first.
 * @param onObstacle is called with the obstacle that a check has stopped at.
 */
export function noObstaclesCondition(
  { members }: Pick<Kit, 'members'>,
  search: () => Iterable<WaitObstacle>,
  onObstacle?: (obstacle: WaitObstacle) => void,
): ExtendableCondition {
  let last: WaitObstacle | undefined;
  return {
    holds() {
      if (last?.stands() !== true) [last] = search();
      if (last === undefined) return true;
      onObstacle?.(last);
      return false;
    },
    longerLimitMs() {
      if (members.length <= FEW_NODES) return 0;
      for (const obstacle of search()) if (obstacle.isNews?.() !== true) return 0;
      return members.length * NEWS_MS_PER_NODE;
    },
  };
}

/** Yields an obstacle for each node of the scope for which `isInTheWay` is true. */
export function* nodeObstacles(
  scope: NodeSubset,
  isInTheWay: (node: TestNode) => boolean,
): Generator<WaitObstacle> {
  for (const node of scope.nodes)
    if (isInTheWay(node)) yield { stands: () => scope.has(node) && isInTheWay(node) };
}

/** Yields an obstacle for each of the viewers that lacks some news about the subject. */
export function* unawareViewers(
  kit: Pick<Kit, 'links'>,
  viewers: NodeSubset,
  subject: TestNode,
  isUnaware: (viewer: TestNode) => boolean,
): Generator<WaitObstacle> {
  for (const viewer of viewers.nodes)
    if (isUnaware(viewer))
      yield {
        stands: () => viewers.has(viewer) && isUnaware(viewer),
        isNews: () => willLearnByPing(kit, viewer, subject),
        subject,
      };
}

/** Whether the viewer flags the subject as PFAIL or FAIL. */
export function flagsAsFailing(viewer: TestNode, subject: TestNode): boolean {
  const seen = clusterStateOf(viewer)?.nodes.get(subject.id);
  return seen !== undefined && (seen.isFailing || seen.isPossiblyFailing);
}

/** Whether the next ping between the two nodes will update the viewer's entry for the subject. */
export function willLearnByPing({ links }: Pick<Kit, 'links'>, viewer: TestNode, subject: TestNode): boolean {
  return (
    subject.state === 'running' &&
    clusterStateOf(viewer)?.nodes.get(subject.id) !== undefined &&
    !flagsAsFailing(viewer, subject) &&
    viewer.backendNode.busFilter === null &&
    !links.silences('bus', viewer, subject)
  );
}
