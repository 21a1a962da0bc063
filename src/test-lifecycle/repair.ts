/** Undoes what a test has done to a deployment's network, processes and clocks, and keeps the data. */
import type { Deployment } from '../index.js';
import type { Kit } from '../kit/components/kit.js';
import { clockOffsetOf, keepingClockOffset } from '../kit/components/lifecycle/clock-offset.js';
import { importsFromReplacedMaster } from '../kit/components/lifecycle/unfinished-migrations.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';
import { isLaggingByFault } from '../kit/topologies/replication.js';
import { withFakeTicksFlushed } from '../server/io/fake-timers.js';
import { clientWaitMs } from './client-wait.js';

/** The limit of a recovery. It is longer than a failover with the default timeouts, which a restart may have to wait for. */
const MAX_RECOVERY = '5m';
/** The recovery timeout for nodes that were not healthy before the test either, and so may never be. */
const MAX_UNCERTAIN_RECOVERY = '30s';
/**
 * The first wait for nodes that were already unhealthy before the test. Their health check fails anyway, so
 * it cannot show whether a restarted master has rejoined its cluster. Rejoining takes at most 5 s.
 */
const REJOIN = '5s';
/**
 * How long a Sentinel gets to reconnect and ping before its TILT mode is ended. If it left TILT mode sooner,
 * it could take healthy nodes for down.
 */
const TILT_RECOVERY = '2s';

/**
 * A function that undoes a test's faults, and waits for the nodes and clients to recover.
 * @param waitMs the longest wait for clients to reconnect.
 */
export type Repairer = (waitMs?: number) => Promise<void>;

/**
 * Records the nodes' state before a test, for the repair after it.
 * @param onUnhealthy gets the problem if nodes that were healthy before the test do not recover.
 * @returns a function that undoes the disturbances that begin from now on, and waits until the nodes are
 * healthy.
 */
export function repairerOf(handle: Deployment, onUnhealthy?: (problem: string) => void): Repairer {
  const { kit } = handle;
  const disturbances = kit.lifecycle.watchDisturbances();
  const hadFaults = kit.faults.active.length > 0;
  const members = new Set(kit.members);
  // Do not wait for a replica whose replication is blocked, if faults were already active before the test. It
  // may never catch up.
  const mayLag = (node: TestNode): boolean => hadFaults && isLaggingByFault(kit.links, node);
  const formerProblem = kit.isStopped ? 'stopped' : problemAtStart(kit, mayLag);
  const currentProblem = (): string | null => kit.topology.problem('ok', mayLag);
  const healthy = hadFaults ? () => currentProblem() === null : 'ok';
  const wasConverged = formerProblem === null && kit.topology.problem('converged') === null;
  const events = kit.log.total;
  const offsetMs = clockOffsetOf(kit);
  const tilting = watchTilts(kit);
  const isBusy = (): boolean => isFailingOver(kit) || isSleeping(kit);
  let problem: string | null = null;
  const untilHealthy = async (): Promise<void> => {
    if (tilting().length > 0) {
      await kit.time.runUntil(() => tilting().length === 0, { timeout: TILT_RECOVERY });
      kit.clockController.input(() => {
        for (const process of tilting()) process.deliver(() => process.node.sentinel?.endTilt());
      });
    }
    // A test may have changed roles or slots for good, so nodes that do not recover cause no error.
    if (formerProblem === null) {
      const options = { timeout: handle.hasVirtualTime ? MAX_RECOVERY : '30s' } as const;
      if (isBusy()) await kit.time.runUntil(() => !isBusy(), options);
      const isOk = await kit.time.runUntil(healthy, options);
      problem = isOk ? null : currentProblem();
      // A cluster is 'ok' while some nodes still flag a replica as failed, and leave it out of CLUSTER SLOTS.
      if (isOk && wasConverged && kit.topology.problem('converged') !== null) {
        if (!(await kit.time.runUntil('converged', options))) problem = kit.topology.problem('converged');
        await kit.time.runUntil(healthy, options);
      }
    } else {
      await kit.time.runUntil(healthy, { timeout: REJOIN });
      const isAsBefore = (): boolean => [null, formerProblem].includes(currentProblem());
      await kit.time.runUntil(isAsBefore, { timeout: MAX_UNCERTAIN_RECOVERY });
    }
  };
  const recover = async (): Promise<void> => {
    await keepingClockOffset(kit, untilHealthy);
    // A hostname from followPrimary() may have got another delayed DNS change during the recovery.
    await disturbances.undo(['delayedNames']);
  };
  const repair = async (): Promise<void> => {
    // If the test has left the clock paused, resume it and add the time that it has lost. No reset follows
    // that would correct the date.
    if (offsetMs !== null && kit.clockController.mode === 'manual' && !kit.clockController.hasOwner) {
      kit.time.resume();
      kit.clockController.shift(Math.max(0, offsetMs - (clockOffsetOf(kit) ?? offsetMs)));
    }
    const needsRecovery = await disturbances.undo();

    // Wait for the nodes to recover between the repairs below: each needs healthy nodes, and can make them
    // unhealthy again.
    if (importsFromReplacedMaster(kit)) await disturbances.undo(['migrations']);
    const isUnsettled = isBusy() || (kit.log.total !== events && currentProblem() !== null);
    if (needsRecovery || isUnsettled) await recover();
    if (tilting().length > 0) await recover();
    if (await disturbances.undo(['migrations'])) await recover();
    if (await attachOrphanedReplicas(kit, members)) await recover();
    for (const process of kit.builtIn) if (process.isRunning) process.node.sentinel?.endFailoverDelays();
    if (problem !== null) onUnhealthy?.(problem);
  };
  kit.clients.reconnecting.noteKept();
  return async (waitMs = clientWaitMs()) => {
    if (kit.isStopped) return;
    const plan = { nodes: repair, data: 'keep', rewinds: false, waitMs } as const;
    await withFakeTicksFlushed(kit.lifecycle.betweenTests(plan));
  };
}

/** Why the nodes are not 'ok', apart from writes that are still on their way to the replicas. */
function problemAtStart({ topology, links }: Kit, mayLag: (node: TestNode) => boolean): string | null {
  const isCatchingUp = (node: TestNode): boolean =>
    node.isRunning && node.backendNode.node.replication.isMasterLinkUp() && !isLaggingByFault(links, node);
  return topology.problem('ok', (node) => isCatchingUp(node) || mayLag(node));
}

/**
 * Whether a manual failover is in progress. FAILOVER and CLUSTER FAILOVER swap the roles only after the
 * replica has caught up, and so after the nodes are 'ok'.
 */
function isFailingOver({ topology }: Kit): boolean {
  return topology.dataNodes.some(({ state, backendNode }) => {
    if (state !== 'running') return false;
    if ((backendNode.node.cluster?.state.manualFailover.endMs ?? 0) !== 0) return true;
    const failover = backendNode.builtIn?.node.replication.failover;
    return failover ? failover.state !== 'no-failover' : backendNode.node.replication.isFailingOver?.();
  });
}

/** Whether a node is in DEBUG SLEEP, where it counts as running but answers nobody. */
function isSleeping({ builtIn, clockController }: Kit): boolean {
  return builtIn.some(
    ({ isRunning, frozenUntilMs }) => isRunning && frozenUntilMs > clockController.clock.nowMs(),
  );
}

/**
 * Points the replicas that were added during a failover at the new primary, because Sentinels never find them.
 * @returns whether there was one.
 */
async function attachOrphanedReplicas(
  { topology, clockController }: Kit,
  earlier: ReadonlySet<object>,
): Promise<boolean> {
  const orphans = topology.dataNodes.filter(
    (node) => !earlier.has(node) && node.state === 'running' && node.master?.role === 'replica',
  );
  if (topology.endpoint === null || orphans.length === 0) return false;
  const { runOnNode } = await import('../kit/components/nodes/admin-commands.js');
  const { ip, port } = topology.endpoint.primary.backendNode.addressForNodes;
  for (const node of orphans) await runOnNode(node, clockController, 'REPLICAOF', ip, port);
  return true;
}

/** @returns a function that lists the built-in Sentinels that a pause or a clock jump puts into TILT mode from now on. */
function watchTilts(kit: Kit): () => Kit['builtIn'] {
  const tilting = () => kit.builtIn.filter((one) => one.isRunning && one.node.sentinel?.isTilting === true);
  const earlier = new Set(tilting());
  // Ignore the Sentinels that were paused before the test, because the test has not caused their TILT mode.
  for (const { state, backendNode } of kit.members)
    if (state === 'paused' && backendNode.builtIn !== null) earlier.add(backendNode.builtIn);
  return () => tilting().filter((process) => !earlier.has(process));
}
