/** Undoes what a test has done to a deployment's network, processes and clocks, and keeps the data. */
import { isDeepStrictEqual } from 'node:util';
import type { Deployment } from '../index.js';
import type { Kit } from '../kit/testkit/kit.js';
import { keepingLead, leadOf, restartWithData } from '../kit/testkit/lifecycle/outage.js';
import type { TestNode } from '../kit/testkit/nodes/test-node.js';
import { clockOwners } from '../kit/testkit/time/time-control.js';
import { isHeldBack } from '../kit/topologies/replication.js';
import { runningFakeTicks } from '../server/io/fake-timers.js';
import { clientWaitMs } from './client-wait.js';
import { importsFromReplacedMaster, watchMigrations } from './unfinished-migrations.js';

/** Longer than a failover with the default timeouts, which a restart may have to wait for. */
const MAX_RECOVERY = '5m';
/** For nodes that were not healthy before the test either, and so may never be. */
const MAX_UNCERTAIN_RECOVERY = '30s';
/** The former problem can hide a new one for this long: a restarted master rejoins its cluster after at most 5 s. */
const REJOIN = '5s';
/** A Sentinel reconnects and pings within this time. If it left TILT mode sooner, it could take healthy nodes for down. */
const TILT_RECOVERY = '2s';

/** @param waitMs the longest wait for clients to reconnect. */
export type Repairer = (waitMs?: number) => Promise<void>;

/**
 * @param onUnhealthy is told what is still wrong after the repair, if the nodes are healthy now.
 * @returns what ends everything that begins from now on: faults, stalled connections, CLIENT PAUSE, stopped, paused and loading nodes, skews, migrations and moves of names.
 */
export function repairerOf(handle: Deployment, onUnhealthy?: (problem: string) => void): Repairer {
  const { parts } = handle;
  const faults = new Set(parts.faults.active);
  const down = new Set(parts.members.filter(({ state }) => state !== 'running'));
  const members = new Set(parts.members);
  // A replica that a fault from before the test holds back may take any time to catch up.
  const isExcused = (node: TestNode): boolean => faults.size > 0 && isHeldBack(parts.links, node);
  const formerProblem = parts.isStopped ? 'stopped' : problemAtStart(parts, isExcused);
  const currentProblem = (): string | null => parts.topology.problem('ok', isExcused);
  const healthy = faults.size === 0 ? 'ok' : () => currentProblem() === null;
  const wasConverged = formerProblem === null && parts.topology.problem('converged') === null;
  const events = parts.log.total;
  const moves = (): number => parts.builtIn.reduce((count, { machine }) => count + machine, 0);
  const movesBefore = moves();
  const repairProcesses = watchProcesses(parts);
  const endLoading = watchRealLoading(parts);
  const resumeClock = watchClock(parts);
  const endStalls = watchStalls(parts);
  const endPauses = watchPauses(parts);
  const completeMoves = parts.hostnames.watchMoves();
  const endMigrations = watchMigrations(parts);
  const tilting = watchTilts(parts);
  const isBusy = (): boolean => isFailingOver(parts) || isSleeping(parts);
  let problem: string | null = null;
  const untilHealthy = async (): Promise<void> => {
    if (tilting().length > 0) {
      await parts.time.runUntil(() => tilting().length === 0, { timeout: TILT_RECOVERY });
      parts.pump.input(() => {
        for (const process of tilting()) process.deliver(() => process.node.sentinel?.endTilt());
      });
    }
    // A test may have changed roles or slots for good, so this is no error.
    if (formerProblem === null) {
      const options = { timeout: handle.hasVirtualTime ? MAX_RECOVERY : '30s' } as const;
      if (isBusy()) await parts.time.runUntil(() => !isBusy(), options);
      const isOk = await parts.time.runUntil(healthy, options);
      problem = isOk ? null : currentProblem();
      // A cluster is 'ok' while some nodes still flag a replica as failed, and leave it out of CLUSTER SLOTS.
      if (isOk && wasConverged && parts.topology.problem('converged') !== null) {
        if (!(await parts.time.runUntil('converged', options))) problem = parts.topology.problem('converged');
        await parts.time.runUntil(healthy, options);
      }
    } else {
      await parts.time.runUntil(healthy, { timeout: REJOIN });
      const isAsBefore = (): boolean => [null, formerProblem].includes(currentProblem());
      await parts.time.runUntil(isAsBefore, { timeout: MAX_UNCERTAIN_RECOVERY });
    }
  };
  const recover = async (): Promise<void> => {
    await keepingLead(parts, untilHealthy);
    // A name that follows the primary may have begun to move meanwhile.
    completeMoves();
  };
  const repair = async (): Promise<void> => {
    // End the faults.
    resumeClock();
    if (!handle.hasVirtualTime) {
      // A waiting SHUTDOWN would complete as soon as the faults end.
      await Promise.all(parts.members.map(({ instance }) => instance.abortShutdown?.()));
      await Promise.all(parts.members.map(({ instance }) => instance.noticeExit?.()));
    }
    // Connections to the old address of a rescheduled node would stay silent in the next test.
    if (moves() > movesBefore)
      parts.pump.input(() => {
        for (const link of [...parts.network.unansweredClients]) link.destroy();
      });
    const added = parts.faults.active.filter((fault) => !faults.has(fault));
    const nodes = parts.members.filter((node) => node.state !== 'running' && !down.has(node));
    for (const fault of added.toReversed()) fault.dispose();
    // The end of refuseConnections() has only begun to open the port.
    if (added.length > 0) await Promise.all(parts.members.map(({ ports }) => ports.settled()));
    const wasDisturbed = parts.network.disturbedClients.size > 0;
    parts.network.retransmitNow();
    // A connection whose client has timed out would take a job of the next test.
    if (wasDisturbed) parts.pump.input(() => parts.network.endHalfOpenClients());
    completeMoves();

    // Bring back the processes, and the connections that stall.
    for (const node of nodes) node.resumeNow();
    const hasRepaired = repairProcesses();
    for (const node of nodes) if (!node.isRunning) await restartWithData(node);
    const hasLoaded = !handle.hasVirtualTime && (await endLoading());
    const hasReleased = [endPauses(), endStalls()].includes(true);
    // The commands that were held back belong to this test, so they run before the next one begins.
    if (hasReleased) await parts.time.settle();

    // Let the nodes recover. Each step needs healthy nodes, and can unsettle them again.
    if (importsFromReplacedMaster(parts)) await endMigrations();
    const isUnsettled = isBusy() || (parts.log.total !== events && currentProblem() !== null);
    if (added.length + nodes.length > 0 || hasRepaired || hasLoaded || isUnsettled) await recover();
    if (tilting().length > 0) await recover();
    if (await endMigrations()) await recover();
    if (await attachStrays(parts, members)) await recover();
    for (const process of parts.builtIn) if (process.isRunning) process.node.sentinel?.endFailoverDelays();
    if (problem !== null) onUnhealthy?.(problem);
  };
  parts.clients.returning.noteKept();
  return async (waitMs = clientWaitMs()) => {
    if (parts.isStopped) return;
    const plan = { nodes: repair, data: 'keep', rewinds: false, waitMs } as const;
    await runningFakeTicks(parts.life.betweenTests(plan));
  };
}

/** Like 'ok', but the last writes may still be on their way to the replicas. */
function problemAtStart({ topology, links }: Kit, isExcused: (node: TestNode) => boolean): string | null {
  const isCatchingUp = (node: TestNode): boolean =>
    node.isRunning && node.instance.node.replication.isMasterLinkUp() && !isHeldBack(links, node);
  return topology.problem('ok', (node) => isCatchingUp(node) || isExcused(node));
}

/** FAILOVER and CLUSTER FAILOVER swap the roles only after the replica has caught up, and so after the nodes are 'ok'. */
function isFailingOver({ topology }: Kit): boolean {
  return topology.dataNodes.some(({ state, instance }) => {
    if (state !== 'running') return false;
    if ((instance.node.cluster?.state.manualFailover.endMs ?? 0) !== 0) return true;
    const failover = instance.builtIn?.node.replication.failover;
    return failover ? failover.state !== 'no-failover' : instance.node.replication.isFailingOver?.();
  });
}

/** A node in DEBUG SLEEP counts as running, but answers nobody. */
function isSleeping({ builtIn, pump }: Kit): boolean {
  return builtIn.some(({ isRunning, frozenUntilMs }) => isRunning && frozenUntilMs > pump.clock.nowMs());
}

/**
 * Sentinels never find a replica that was added to a primary during its failover, so it would follow a replica for good.
 * @returns whether there was one.
 */
async function attachStrays({ topology, pump }: Kit, earlier: ReadonlySet<object>): Promise<boolean> {
  const strays = topology.dataNodes.filter(
    (node) => !earlier.has(node) && node.state === 'running' && node.master?.role === 'replica',
  );
  if (topology.endpoint === null || strays.length === 0) return false;
  const { runOn } = await import('../kit/testkit/nodes/operator.js');
  const { ip, port } = topology.endpoint.primary.instance.addressForNodes;
  for (const node of strays) await runOn(node, pump, 'REPLICAOF', ip, port);
  return true;
}

/** @returns what ends the skews, the loading and the waiting shutdowns that begin from now on, and tells whether there were any. */
function watchProcesses(kit: Kit): () => boolean {
  const skews = new Map(kit.builtIn.map((process) => [process, process.skewMs]));
  const loading = (): Kit['builtIn'] => kit.builtIn.filter((one) => one.isRunning && one.node.isStarting);
  const earlier = new Set(loading());
  const stopping = (): Kit['builtIn'] =>
    kit.builtIn.filter((one) => one.isRunning && one.node.shutdown.remainingMs !== null);
  const wereStopping = new Set(stopping());
  return () => {
    const skewed = kit.builtIn.filter((process) => process.skewMs !== (skews.get(process) ?? 0));
    const late = loading().filter((process) => !earlier.has(process));
    const leaving = stopping().filter((process) => !wereStopping.has(process));
    if (skewed.length + late.length + leaving.length === 0) return false;
    kit.pump.input(() => {
      for (const process of skewed) {
        const skewMs = skews.get(process) ?? 0;
        kit.record(process.name, { kind: 'clock-jumped', byMs: skewMs - process.skewMs });
        process.restoreSkew(skewMs);
      }
      for (const process of late) process.deliver(() => process.node.finishLoading());
      for (const process of leaving) process.deliver(() => process.node.shutdown.abort());
    });
    return true;
  };
}

/** @returns what lists the built-in Sentinels that a pause or a clock jump puts into TILT mode from now on. */
function watchTilts(kit: Kit): () => Kit['builtIn'] {
  const tilting = () => kit.builtIn.filter((one) => one.isRunning && one.node.sentinel?.isTilting === true);
  const earlier = new Set(tilting());
  // A pause from before the test stays, and so does its effect.
  for (const { state, instance } of kit.members)
    if (state === 'paused' && instance.builtIn !== null) earlier.add(instance.builtIn);
  return () => tilting().filter((process) => !earlier.has(process));
}

/** @returns what ends the slow loads of real servers that begin from now on, and tells whether there were any. */
function watchRealLoading(kit: Kit): () => Promise<boolean> {
  const loads = () =>
    kit.members.flatMap(({ state, instance }) => (state === 'running' ? (instance.finishLoading ?? []) : []));
  const earlier = new Set(loads());
  return async () => {
    // A restart may still be under way. Its caller gets the error if it fails.
    await Promise.allSettled(kit.members.map(({ instance }) => instance.settled?.()));
    const late = loads().filter((finish) => !earlier.has(finish));
    await Promise.all(late.map((finish) => finish()));
    return late.length > 0;
  };
}

/** @returns what restarts a flowing clock that is paused from now on, and makes up the time that it has lost. */
function watchClock(kit: Kit): () => void {
  const leadMs = leadOf(kit);
  return () => {
    if (leadMs === null || kit.pump.mode !== 'manual' || clockOwners.has(kit.pump)) return;
    kit.time.resume();
    kit.pump.shift(Math.max(0, leadMs - (leadOf(kit) ?? leadMs)));
  };
}

/** A stall outlives its fault. @returns what lets the connections that stall from now on continue, and tells whether there were any. */
function watchStalls(kit: Kit): () => boolean {
  const faulty = () =>
    kit.members
      .filter(({ isRunning }) => isRunning)
      .flatMap(({ instance }) =>
        [...instance.node.sessions.values()]
          .filter(({ hasFault }) => hasFault)
          .map((session) => ({ instance, session })),
      );
  const earlier = new Set(kit.isStopped ? [] : faulty().map(({ session }) => session));
  const unanswered = new Set(kit.network.unansweredClients);
  return () => {
    const stalled = faulty().filter(({ session }) => !earlier.has(session));
    // They were never accepted, so they cannot continue.
    const links = [...kit.network.unansweredClients].filter((link) => !unanswered.has(link));
    if (stalled.length + links.length === 0) return false;
    kit.pump.input(() => {
      for (const link of links) link.destroy();
      for (const { instance, session } of stalled) instance.deliver(() => session.endFaults());
    });
    return true;
  };
}

/** @returns what takes back each CLIENT PAUSE from now on, and tells whether there was one. */
function watchPauses(kit: Kit): () => boolean {
  const running = (): Kit['builtIn'] => kit.builtIn.filter(({ isRunning }) => isRunning);
  const pauseOf = ({ node }: Kit['builtIn'][number]) => node.pause.of('client-command');
  const earlier = new Map(running().map((process) => [process.node, pauseOf(process)]));
  return () => {
    const paused = running().filter((process) => {
      const pause = pauseOf(process);
      return pause !== null && !isDeepStrictEqual(pause, earlier.get(process.node));
    });
    if (paused.length === 0) return false;
    kit.pump.input(() => {
      for (const process of paused)
        process.deliver(() => {
          const { node, clock } = process;
          const former = earlier.get(node);
          node.pause.unpause('client-command');
          if (former && former.untilMs > clock.nowMs())
            node.pause.pause('client-command', former.mode, former.untilMs);
        });
    });
    return true;
  };
}
