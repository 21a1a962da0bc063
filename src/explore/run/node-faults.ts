/** Faults that freeze a node, restart it with or without its data, or put it out of memory. */
import type { TestNode } from '../../kit/components/nodes/test-node.js';
import { secondsText } from '../report/summary.js';
import type { RestartStage } from '../schedule.js';
import type { TriggeredFault } from '../trace.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import { type FaultTools, keepFaultUntilHealthy } from './timed-faults.js';

/**
 * The fraction of the outage within which a rolling restart stops all nodes. It stays below the default node
 * timeout, so none is replaced meanwhile.
 */
const SHUTDOWN_FRACTION = 1 / 4;

/**
 * Freezes the connection's node until withFaults() settles. Then it is killed, as its operator would do,
 * which closes its sockets.
 */
export async function freezeNode(tools: FaultTools, connection: InterceptedConnection): Promise<void> {
  const { actions, recorder, scheduler, active } = tools;
  const { node, head } = connection;
  await actions.handle.advance(0);
  const untilReplaced = actions.watchElection(node);
  recorder.note(node, `${actions.labelOf(node)} freezes with its sockets open`);
  if (head !== undefined) recorder.lose(connection, head);
  for (const other of scheduler.connections) if (other.node === node) other.silence();
  scheduler.frozen.add(node);
  node.pause();
  keepFaultUntilHealthy(tools, { isAwaited: true }, async () => {
    const outcome = await untilReplaced();
    if (outcome !== null) recorder.note(node, outcome);
  });
  active.add({ affectsNodes: false, end: () => node.kill() });
}

/**
 * Performs a `rolling-restart`. The command's own node goes first, and masters go before replicas, so no
 * replica returns with less than its master had.
 */
export async function rollingRestart(
  tools: FaultTools,
  connection: InterceptedConnection,
  which: RestartStage | undefined,
): Promise<void> {
  const { actions, recorder, scheduler, active, clock } = tools;
  const rank = (node: TestNode): number => (node.role === 'replica' ? 2 : node === connection.node ? 0 : 1);
  const nodes = (which === 'sentinels' ? actions.sentinels : actions.handle.nodes)
    .filter(({ state }) => state === 'running')
    .toSorted((one, other) => rank(one) - rank(other));
  const [first, ...others] = nodes as [TestNode, ...TestNode[]];
  const expired = actions.watchExpiry();
  const stop = async (node: TestNode): Promise<void> => {
    await actions.handle.advance(0);
    if (which === undefined) node.backendNode.saveData();
    await node.kill();
    scheduler.interrupted.add(node);
  };
  const all = which === 'sentinels' ? 'the Sentinels' : 'the nodes';
  const what =
    others.length === 0 ? `${actions.labelOf(first)} goes down` : `${all} go down one after the other`;
  recorder.note(first, `rolling restart: ${what}`);
  await stop(first);
  // Force a reconnect, because a client notices the restart of Sentinels only when it has to ask them.
  scheduler.disconnect(connection);
  const after = (delayMs: number, end: () => Promise<void>): void => {
    const timer = scheduler.startTimer(Math.round(delayMs));
    active.add({
      affectsNodes: true,
      isAwaited: true,
      endsAfter: () => timer.isDue,
      endsWhenIdle: () => timer.isDue,
      end: () => {
        timer.cancel();
        return end();
      },
    });
  };
  for (const [index, node] of others.entries())
    after((clock.outageMs * SHUTDOWN_FRACTION * (index + 1)) / others.length, () => stop(node));
  after(clock.outageMs, async () => {
    for (const node of nodes) await node.restart();
    const who = others.length === 0 ? 'it returns with its' : 'they return with their';
    recorder.note(
      first,
      `${who} ${which === undefined ? 'data' : 'state'} after ${secondsText(clock.outageMs)}${expired()}`,
    );
    keepFaultUntilHealthy(tools, { isAwaited: true }, () => actions.waitFor('ok'));
  });
}

/**
 * Restarts a node without its data. It is back before any failover, so its replicas copy the empty dataset.
 * @returns a sentence for the report.
 */
export async function restartEmpty(
  { actions, recorder }: FaultTools,
  node: TestNode,
  keepsData: boolean,
): Promise<string> {
  if (!keepsData) recorder.keys.expectLoss(node);
  await actions.withoutAging(async () => {
    await node.restart({ data: keepsData ? 'kept' : 'lost' });
    await actions.waitFor('ok');
    if (actions.hasReplica(node)) await actions.waitFor('in-sync');
  });
  return `${actions.labelOf(node)} restarts without its data, scripts and consumer groups`;
}

/**
 * Keeps the node over its maxmemory until it has answered the command, or all of its transaction.
 * @returns a sentence for the report.
 */
export async function fillMemory(
  { actions, active }: FaultTools,
  node: TestNode,
  hit: TriggeredFault,
): Promise<string> {
  const target = hit.tracedCommand;
  const refusals = async (): Promise<string | undefined> =>
    /errorstat_OOM:\S+/.exec(String(await node.command('INFO', 'errorstats')))?.[0];
  const before = await refusals();
  const [, limit = '', , policy = ''] = [
    await node.command('CONFIG', 'GET', 'maxmemory'),
    await node.command('CONFIG', 'GET', 'maxmemory-policy'),
  ]
    .flat()
    .map(String);
  await node.command('CONFIG', 'SET', 'maxmemory-policy', 'noeviction');
  await node.command('CONFIG', 'SET', 'maxmemory', 1);
  active.add({
    affectsNodes: true,
    endsAfter: (other) =>
      target.name === 'MULTI'
        ? other.name === 'EXEC' && other.connection === target.connection
        : other === target,
    end: async () => {
      hit.hasRefused = (await refusals()) !== before;
      await node.command('CONFIG', 'SET', 'maxmemory', limit);
      await node.command('CONFIG', 'SET', 'maxmemory-policy', policy);
    },
  });
  return `${actions.labelOf(node)} is out of memory`;
}
