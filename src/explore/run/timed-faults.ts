/** Faults that take time on the client's clock, so that its timeouts fire and its retries run out. */
import { secondsText } from '../report/summary.js';
import type { TracedCommand } from '../trace.js';
import type { CommandScheduler } from './command-scheduler.js';
import type { FaultActions } from './fault-actions.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { LastingFaults } from './lasting-faults.js';
import type { TraceRecorder } from './recorder.js';
import type { RunClock } from './run-clock.js';

/** How often the nodes are checked for the end of an election. */
const ELECTION_POLL_MS = 100;
/** This many new connections in one virtual instant come from a client that reconnects without a pause. */
const RECONNECT_LOOP_CONNECTIONS = 200;
/**
 * How long a new connection stays open once a client reconnects without a pause. Closing it at once would
 * stop virtual time.
 */
const SLOW_CLOSE_MS = 100;

export interface FaultTools {
  readonly actions: FaultActions;
  readonly recorder: TraceRecorder;
  readonly scheduler: CommandScheduler;
  readonly active: LastingFaults;
  readonly clock: RunClock;
}

/**
 * Starts an outage: every client connection closes, and no node serves a new one. The nodes keep running and
 * keep their data.
 * @param how `closed`: a proxy in front of the nodes still accepts connections.
 */
export function startOutage(
  tools: FaultTools,
  { node }: InterceptedConnection,
  how: 'refused' | 'closed',
  isSpared: (connection: InterceptedConnection) => boolean,
): void {
  const { actions, recorder, scheduler, active, clock } = tools;
  const admitClients = how === 'refused' ? actions.refuseClients() : null;
  const expired = actions.watchExpiry();
  const stopClosing = how === 'closed' ? closeNewConnections(tools) : null;
  for (const connection of scheduler.connections) if (!isSpared(connection)) scheduler.disconnect(connection);
  const fate = how === 'refused' ? 'refused' : 'accepted and closed again';
  recorder.note(
    node,
    `outage: connections close, and new ones are ${fate} for ${secondsText(clock.outageMs)}`,
  );
  const timer = scheduler.startTimer(clock.outageMs);
  active.add({
    affectsNodes: true,
    isAwaited: true,
    endsWhenIdle: () => timer.isDue,
    end: async () => {
      timer.cancel();
      stopClosing?.();
      recorder.disruptedAtMs = clock.nowMs();
      await admitClients?.();
      recorder.note(node, `the outage ends${expired()}`);
    },
  });
}

/**
 * Closes each new connection as soon as it is accepted.
 * @returns a function that stops this.
 */
function closeNewConnections({ scheduler, clock }: FaultTools): () => void {
  const closers = new Set<() => void>();
  let burst = { atMs: clock.nowMs(), count: 0 };
  scheduler.closeNewConnection = (connection) => {
    if (clock.settle === null || burst.count < RECONNECT_LOOP_CONNECTIONS) {
      const atMs = clock.nowMs();
      burst = { atMs, count: atMs === burst.atMs ? burst.count + 1 : 1 };
      scheduler.disconnect(connection);
      return;
    }
    const close = (): void => {
      timer.cancel();
      closers.delete(close);
      scheduler.held.delete(connection);
      scheduler.disconnect(connection);
    };
    const timer = clock.after(SLOW_CLOSE_MS, close);
    closers.add(close);
    scheduler.held.add(connection);
  };
  return () => {
    scheduler.closeNewConnection = null;
    for (const close of closers) close();
  };
}

/**
 * Starts a `late-reply` fault. Call it before the reply is passed on. Later commands of the connection still
 * run, and their replies wait too.
 */
export function delayReply(
  tools: FaultTools,
  connection: InterceptedConnection,
  tracedCommand: TracedCommand,
): void {
  const { actions, recorder, scheduler, active, clock } = tools;
  const release = connection.holdOutput();
  const expired = actions.watchExpiry();
  const timer = scheduler.startTimer(clock.delayMs);
  const isOver = (): boolean => timer.isDue || !scheduler.connections.has(connection);
  tracedCommand.isLate = true;
  recorder.delayed.add(tracedCommand);
  active.add({
    affectsNodes: false,
    isAwaited: true,
    endsAfter: isOver,
    endsWhenIdle: isOver,
    end: () => {
      timer.cancel();
      recorder.delayed.delete(tracedCommand);
      const isOpen = scheduler.connections.has(connection);
      if (!isOpen) tracedCommand.lost = 'reply';
      const what = isOpen
        ? `the reply arrives after ${secondsText(clock.delayMs)}`
        : 'the connection closes before the reply arrives';
      recorder.note(connection.node, `${what}${expired()}`);
      release();
    },
  });
}

/** A half-open connection: nothing passes in either direction until withFaults() settles. New connections work. */
export function silenceConnection({ recorder, active }: FaultTools, connection: InterceptedConnection): void {
  const { head, node } = connection;
  recorder.note(node, 'a connection stays open, but no longer carries data');
  if (head !== undefined) recorder.lose(connection, head);
  connection.silence();
  active.add({ affectsNodes: false, end: () => connection.end('end') });
}

/** Kills the connection's node for the rest of the run, and lets a replica be elected. */
export async function killNodeForRun(tools: FaultTools, { node }: InterceptedConnection): Promise<void> {
  const { actions, recorder } = tools;
  await actions.handle.advance(0);
  const untilReplaced = actions.watchElection(node);
  await node.kill();
  recorder.note(node, `${actions.labelOf(node)} dies and stays down`);
  keepFaultUntilHealthy(tools, { isAwaited: true }, async () => {
    const outcome = await untilReplaced();
    if (outcome !== null) recorder.note(node, outcome);
  });
}

/**
 * Keeps a fault active until the nodes have recovered by themselves. In real time that would take too long,
 * so `fastForward` completes the recovery after `clock.outageMs`.
 */
export function keepFaultUntilHealthy(
  { actions, recorder, scheduler, active, clock }: FaultTools,
  { isAwaited }: { readonly isAwaited: boolean },
  fastForward: () => Promise<void>,
): void {
  const intervalMs = clock.isShared ? ELECTION_POLL_MS : clock.outageMs;
  let timer = scheduler.startTimer(intervalMs);
  const isOver = (): boolean => {
    if (actions.isHealthy) return true;
    if (timer.isDue && clock.isShared) timer = scheduler.startTimer(intervalMs);
    return timer.isDue;
  };
  active.add({
    affectsNodes: true,
    isAwaited,
    endsAfter: isOver,
    endsWhenIdle: isOver,
    end: () => {
      timer.cancel();
      recorder.disruptedAtMs = clock.nowMs();
      return fastForward();
    },
  });
}
