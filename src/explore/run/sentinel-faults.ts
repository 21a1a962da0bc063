/** The faults that only a Sentinel group has. */
import type { TestNode } from '../../kit/components/nodes/test-node.js';
import type { SentinelGroup } from '../../kit/topologies/sentinel/sentinel-group.js';
import type { FailoverStage } from '../schedule.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import { type FaultTools, keepFaultUntilHealthy } from './timed-faults.js';

/**
 * Sends SENTINEL FAILOVER and fast-forwards to the stage. From there the Sentinels go on by themselves, and the old primary
 * accepts writes until they reconfigure it.
 */
export async function startManualFailover(tools: FaultTools, reached: FailoverStage): Promise<void> {
  const { actions, recorder } = tools;
  const group = actions.handle as SentinelGroup;
  const { primary: old } = group;
  const promoted = (): TestNode | undefined =>
    group.nodes.find((node) => node !== old && node.isRunning && node.role === 'master');
  await actions.withoutAging(async () => {
    if (reached !== 'promoted') return await group.failover();
    await group.sentinels.find(({ isRunning }) => isRunning)?.command('SENTINEL', 'FAILOVER', group.name);
    return await actions.waitFor(() => promoted() !== undefined);
  });
  const [from, to] = [actions.labelOf(old), actions.labelOf(promoted() ?? group.primary)];
  const finish = (): Promise<void> => actions.withoutAging(() => actions.waitFor('ok'));
  if (reached === 'demoted') {
    await finish();
    recorder.note(old, `SENTINEL FAILOVER: ${to} replaces ${from}, which closes its connections`);
    return;
  }
  const news = reached === 'promoted' ? `${to} is promoted` : `the Sentinels announce ${to}`;
  recorder.note(old, `SENTINEL FAILOVER: ${news}, but ${from} still accepts writes`);
  actions.oldPrimary = old;
  const stopWatching = group.kit.log.onEvent(({ node, event }) => {
    if (node !== old.name || event.kind !== 'became-replica' || actions.oldPrimary === null) return;
    actions.oldPrimary = null;
    recorder.note(old, `${from} becomes a replica of ${to}, and drops what it has accepted meanwhile`);
  });
  keepFaultUntilHealthy(tools, { isAwaited: false }, async () => {
    await finish();
    stopWatching();
  });
}

/**
 * Kills the Sentinel of this connection, or else the one that a client asked last, and closes the connection
 * so that the client has to ask again. A Sentinel that was killed earlier is restarted, to keep a quorum. The
 * dead Sentinel's port stays bound.
 */
export async function killSentinel(tools: FaultTools, connection: InterceptedConnection): Promise<void> {
  const { actions, recorder, scheduler, active } = tools;
  const { sentinels, kit } = actions.handle as SentinelGroup;
  const isOwn = actions.isSentinel(connection.node);
  const running = sentinels.filter(({ isRunning }) => isRunning);
  const wanted = isOwn ? connection.node : recorder.lastAskedSentinel;
  const victim = running.find((node) => node === wanted) ?? (running[0] as TestNode);
  await active.endNow('on-nodes');
  for (const dead of sentinels.filter(({ isRunning }) => !isRunning)) {
    kit.clockController.input(() => dead.backendNode.start());
    await actions.withoutAging(() => actions.waitFor('ok'));
    recorder.note(dead, `${actions.labelOf(dead)} restarts`);
  }
  kit.clockController.input(() => victim.backendNode.kill());
  recorder.note(
    victim,
    `${actions.labelOf(victim)} dies and stays down${isOwn ? '' : ', and the client has to reconnect'}`,
  );
  scheduler.disconnect(connection);
}
