/**
 * Spares a wait the time that a node's new role or offset takes to spread. Gossip does not carry them, so each other node needs a
 * heartbeat from that node itself, which takes minutes among a hundred nodes. The heartbeats here are ordinary PONG messages, as
 * after a promotion, so faults on the bus delay or drop them.
 */

import type { Kit } from '../../components/kit.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { ExtendableCondition } from '../../components/time/conditions.js';
import { noObstaclesCondition, type WaitObstacle } from './obstacles.js';

/** The time after which a node repeats its heartbeats, if a wait still needs them. */
const REPEAT_MS = 1000;

/**
 * Like noObstaclesCondition(), but while an obstacle is news about a built-in node, that node sends a heartbeat to all others.
 * @param isWanted whether to send any.
 */
export function conditionWithEarlyHeartbeats(
  kit: Kit,
  search: () => Iterable<WaitObstacle>,
  isWanted: () => boolean = () => true,
): ExtendableCondition {
  const { clockController } = kit;
  const sentAtMs = new WeakMap<TestNode, number>();
  return noObstaclesCondition(kit, search, ({ subject, isNews }) => {
    const process = subject?.backendNode.builtIn;
    if (subject === undefined || !process || !isWanted()) return;
    const nowMs = clockController.clock.steadyMs();
    if (nowMs - (sentAtMs.get(subject) ?? Number.NEGATIVE_INFINITY) < REPEAT_MS || isNews?.() !== true)
      return;
    sentAtMs.set(subject, nowMs);
    clockController.input(() => process.deliver(() => process.node.cluster?.announce('all')));
  });
}
