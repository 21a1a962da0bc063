/** The conditions of waitFor() and runUntil(): a name, an object or a function. */

import { TOPOLOGIES } from '../../../api/topologies.js';
import type { DeploymentState } from '../deployment-state.js';
import type { HealthCondition } from '../topology.js';
import type { NamedMoment } from '../types.js';

type Predicate = () => boolean | Promise<boolean>;

/** A condition of the library for which a wait may go on beyond its limit. */
export interface ExtendableCondition {
  readonly holds: () => boolean;
  /**
   * The limit that a wait gets instead of its own, while the only obstacle is news that is still spreading
   * through a large cluster. It is 0 at other times.
   */
  readonly longerLimitMs: () => number;
}

export type AnyWaitCondition = HealthCondition | NamedMoment | Predicate | ExtendableCondition;

/** The longer limit of a goal, or of a named condition without a limit from the caller; 0 for any other. */
export function extendedTimeoutMs(
  { topology }: DeploymentState,
  condition: AnyWaitCondition,
  hasLimit: boolean,
): number {
  if (typeof condition === 'string') return hasLimit ? 0 : (topology.longerLimitMs?.(condition) ?? 0);
  return 'longerLimitMs' in condition ? condition.longerLimitMs() : 0;
}

/**
 * Converts a condition to a predicate, and calls `wait` with it. A condition of the form `{ event }` counts
 * only the events that are logged after this call.
 */
export async function withPredicate<Result>(
  kit: DeploymentState,
  condition: AnyWaitCondition,
  wait: (holds: Predicate) => Promise<Result>,
): Promise<Result> {
  if (typeof condition !== 'object' || !('event' in condition))
    return await wait(predicateOf(kit, condition));
  const { event: kind, node, times = 1 } = condition;
  let count = 0;
  const stopCounting = kit.log.onEvent((entry) => {
    if (entry.event.kind === kind && (node === undefined || entry.node === node.name)) count++;
  });
  return await wait(() => count >= times).finally(stopCounting);
}

function predicateOf(
  kit: DeploymentState,
  condition: Exclude<AnyWaitCondition, { event: unknown }>,
): Predicate {
  const { topology, members, nodes } = kit;
  if (typeof condition === 'function') return condition;
  if (typeof condition === 'string')
    return () => topology.holds?.(condition) ?? topology.problem(condition) === null;
  if ('holds' in condition) return condition.holds;
  if ('role' in condition) return () => condition.node.isRunning && condition.node.role === condition.role;
  if ('state' in condition) return () => condition.node.state === condition.state;
  const { slot, node, not } = condition;
  return () => {
    // Only in a cluster must some node claim the slot. Without cluster mode, the primary serves all keys.
    if (
      TOPOLOGIES[topology.kind].hasClusterMode &&
      members.every((one) => topology.epochOfClaim(one, slot) === null)
    )
      return false;
    const owner = nodes.nodeForSlot(slot);
    return owner.isRunning && owner.role === 'master' && owner !== not && owner === (node ?? owner);
  };
}
