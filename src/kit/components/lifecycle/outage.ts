/** Ends a test's outage for the hooks that run before the next reset. The data and the roles stay. */
import { realNowMs } from '../../../runtime/natives.js';
import { keepingClockOffset } from './clock-offset.js';
import { Disturbances, type DisturbancesKit } from './disturbances.js';
import { releaseClientCommands, repairConnections } from './kept-clients.js';
import { importsFromReplacedMaster } from './unfinished-migrations.js';

/**
 * The longest wait for the nodes to recover. With the default node timeout, a master that was flagged as
 * failed is accepted again after 30 s.
 */
const MAX_RECOVERY = '40s';

/**
 * Ends all faults, brings the nodes back with their data, and waits until they serve clients.
 * @param realEndMs the real time at which it stops waiting for the nodes to serve again.
 */
export async function endOutage(kit: DisturbancesKit, realEndMs: number): Promise<void> {
  // Undo all faults and pauses, even those from before the test, since the next reset would end them anyway.
  const disturbances = new Disturbances(kit, false);
  // Clients do not need the replicas to be in sync.
  const isOver = (): boolean => realNowMs() >= realEndMs || kit.topology.problem('ok', () => true) === null;
  const recover = (): Promise<unknown> => kit.time.runUntil(isOver, { timeout: MAX_RECOVERY });
  // Clients' commands wait until the recovery, because a restarted master would answer CLUSTERDOWN for two
  // seconds, which is longer than ioredis retries.
  for (const { isRunning, backendNode } of kit.members) if (!isRunning) backendNode.builtIn?.holdClients();
  try {
    // An error is ignored here, because the next reset reports a node that cannot start.
    await disturbances.undo().catch(() => undefined);
    await repairConnections(kit);
    if (!importsFromReplacedMaster(kit)) await keepingClockOffset(kit, recover);
  } finally {
    releaseClientCommands(kit);
  }
  await keepingClockOffset(kit, async () => (await disturbances.undo(['migrations'])) && (await recover()));
}
