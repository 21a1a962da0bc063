import type { DeploymentState } from '../deployment-state.js';

/** The Unix times that clients wait for: the timeouts of blocking commands, delayed commands and replies, and CLIENT PAUSE. */
export function clientDeadlines({ members, network, clockController }: DeploymentState): number[] {
  const deadlines = [...network.heldUntil.values()];
  for (const { nextArrivalMs } of network.disturbedClients)
    if (Number.isFinite(nextArrivalMs)) deadlines.push(nextArrivalMs);
  for (const queue of network.waitingQueues) {
    const [first] = queue.waiting;
    if (first?.frame.traffic === 'clients' && first.dueAtMs !== null) deadlines.push(first.dueAtMs);
  }
  for (const { state, process } of members) {
    if (state !== 'running') continue;
    // Timeouts are on the node's own clock, which jumpClock() may have set.
    const skewMs = process.clock.nowMs() - clockController.clock.nowMs();
    for (const { blocked } of process.node.sessions.values()) {
      if (blocked === null) continue;
      if (blocked.timeoutAtMs > 0) deadlines.push(blocked.timeoutAtMs - skewMs);
      else if (blocked.kind === 'pause') deadlines.push(clockController.clock.nextEventMs);
    }
  }
  return deadlines;
}
