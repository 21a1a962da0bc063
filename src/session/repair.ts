/** Undoes what a test has done to a deployment's network and processes, and keeps the data. */
import type { Deployment } from '../index.js';

/** Longer than a failover with the default timeouts, which a restart may have to wait for. */
const MAX_RECOVERY = '5m';

/** @returns what undoes the faults that begin from now on, and starts the nodes that are stopped or paused from now on. */
export function repairerOf(handle: Deployment): () => Promise<void> {
  const { parts } = handle;
  const faults = new Set(parts.faults.active);
  const down = new Set(parts.members.filter(({ state }) => state !== 'running'));
  const wasHealthy = !parts.isStopped && parts.topology.problem('ok') === null;
  const moves = (): number => parts.builtIn.reduce((count, { machine }) => count + machine, 0);
  const movesBefore = moves();
  return async () => {
    if (parts.isStopped) return;
    // Connections to the old address of a rescheduled node would stay silent in the next test.
    if (moves() > movesBefore)
      parts.pump.input(() => {
        for (const link of [...parts.network.unansweredClients]) link.destroy();
      });
    const added = parts.faults.active.filter((fault) => !faults.has(fault));
    const nodes = parts.members.filter((node) => node.state !== 'running' && !down.has(node));
    if (added.length + nodes.length === 0) return;
    for (const fault of added.toReversed()) fault.dispose();
    for (const node of nodes) node.resumeNow();
    for (const node of nodes) if (!node.isRunning) await node.restart({ data: 'kept' });
    // A test may have changed roles or slots for good, so this is no error.
    if (wasHealthy) await handle.runUntil('ok', { timeout: handle.hasVirtualTime ? MAX_RECOVERY : '30s' });
  };
}
