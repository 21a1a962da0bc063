/** The conditions of waitFor() and runUntil(): a name, an object or a function. */

import { TOPOLOGIES } from '../../../api/topologies.js';
import type { Core } from '../core.js';
import type { HealthCondition } from '../topology.js';
import type { NamedMoment } from '../types.js';

type Predicate = () => boolean | Promise<boolean>;

export type Condition = HealthCondition | NamedMoment | Predicate;

/**
 * Converts a condition to a predicate, and calls `wait` with it. A condition of the form `{ event }` counts
 * only the events that are logged after this call.
 */
export async function withPredicate<Result>(
  kit: Core,
  condition: Condition,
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

function predicateOf(kit: Core, condition: Exclude<Condition, { event: unknown }>): Predicate {
  const { topology, members, nodes } = kit;
  if (typeof condition === 'function') return condition;
  if (typeof condition === 'string')
    return () => topology.holds?.(condition) ?? topology.problem(condition) === null;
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
