/** Faults that freeze a node, restart it with or without its data, or put it out of memory. */
import type { TestNode } from '../../testkit/nodes/test-node.js';
import { secondsText } from '../report/summary.js';
import type { RestartStage } from '../schedule.js';
import type { TriggeredFault } from '../trace.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import { type FaultTools, lastUntilHealthy } from './timed-faults.js';

/**
 * The fraction of the outage within which a rolling restart stops all nodes. It stays below the default node
 * timeout, so none is replaced meanwhile.
 */
const SHUTDOWN_FRACTION = 1 / 4;

/**
 * Freezes the connection's node until withFaults() settles. Then it is killed, as its operator would do,
 * which closes its sockets.
 */
export async function freeze(tools: FaultTools, connection: InterceptedConnection): Promise<void> {
  const { stage, recorder, dispatcher, active } = tools;
  const { node, head } = connection;
  await stage.handle.advance(0);
  const untilReplaced = stage.watchElection(node);
  recorder.note(node, `${stage.labelOf(node)} freezes with its sockets open`);
  if (head !== undefined) recorder.lose(connection, head);
  for (const other of dispatcher.connections) if (other.node === node) other.silence();
  dispatcher.frozen.add(node);
  node.pause();
  lastUntilHealthy(tools, { isAwaited: true }, async () => {
    const outcome = await untilReplaced();
    if (outcome !== null) recorder.note(node, outcome);
  });
  active.add({ affectsNodes: false, end: () => node.kill() });
}

/**
 * Performs a `rolling-restart`. The command's own node goes first, and masters go before replicas, so no
 * replica returns with less than its master had.
 */
export async function restartInTurn(
  tools: FaultTools,
  connection: InterceptedConnection,
  which: RestartStage | undefined,
): Promise<void> {
  const { stage, recorder, dispatcher, active, clock } = tools;
  const rank = (node: TestNode): number => (node.role === 'replica' ? 2 : node === connection.node ? 0 : 1);
  const nodes = (which === 'sentinels' ? stage.sentinels : stage.handle.nodes)
    .filter(({ state }) => state === 'running')
    .toSorted((one, other) => rank(one) - rank(other));
  const [first, ...others] = nodes as [TestNode, ...TestNode[]];
  const expired = stage.watchExpiry();
  const stop = async (node: TestNode): Promise<void> => {
    await stage.handle.advance(0);
    if (which === undefined) node.instance.saveData();
    await node.kill();
    dispatcher.interrupted.add(node);
  };
  const all = which === 'sentinels' ? 'the Sentinels' : 'the nodes';
  const what =
    others.length === 0 ? `${stage.labelOf(first)} goes down` : `${all} go down one after the other`;
  recorder.note(first, `rolling restart: ${what}`);
  await stop(first);
  // Force a reconnect, because a client notices the restart of Sentinels only when it has to ask them.
  dispatcher.disconnect(connection);
  const after = (delayMs: number, end: () => Promise<void>): void => {
    const timer = dispatcher.startTimer(Math.round(delayMs));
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
    lastUntilHealthy(tools, { isAwaited: true }, () => stage.waitFor('ok'));
  });
}

/**
 * Restarts a node without its data. It is back before any failover, so its replicas copy the empty dataset.
 * @returns a sentence for the report.
 */
export async function restartEmpty(
  { stage, recorder }: FaultTools,
  node: TestNode,
  keepsData: boolean,
): Promise<string> {
  if (!keepsData) recorder.keys.expectLoss(node);
  await stage.withoutAging(async () => {
    await node.restart({ data: keepsData ? 'kept' : 'lost' });
    await stage.waitFor('ok');
    if (stage.hasReplica(node)) await stage.waitFor('in-sync');
  });
  return `${stage.labelOf(node)} restarts without its data, scripts and consumer groups`;
}

/**
 * Keeps the node over its maxmemory until it has answered the command, or all of its transaction.
 * @returns a sentence for the report.
 */
export async function fillMemory(
  { stage, active }: FaultTools,
  node: TestNode,
  hit: TriggeredFault,
): Promise<string> {
  const target = hit.exchange;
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
  return `${stage.labelOf(node)} is out of memory`;
}
