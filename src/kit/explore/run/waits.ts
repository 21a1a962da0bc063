/** Faults that hold back a command or a task of the application, so that others overtake it. */
import { ALL_COMMANDS } from '../schedule.js';
import { conflicts, type Exchange, type TriggeredFault } from '../trace.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { FaultTools } from './timed-faults.js';

/**
 * The command waits for conflicting commands of other connections.
 * `onCutShort` is called if so many other commands pass that it cannot wait for the rest.
 */
export function holdCommand(
  { dispatcher, active }: FaultTools,
  connection: InterceptedConnection,
  { fault: { wait }, exchange }: TriggeredFault,
  { onOvertaken, onCutShort }: { onOvertaken?(): void; onCutShort?(): void } = {},
): void {
  if (wait === undefined) return;
  let overtaken = 0;
  let passed = 0;
  const timer = dispatcher.startTimer(wait.ms);
  dispatcher.held.add(connection);
  active.add({
    affectsNodes: false,
    endsAfter: (other) => {
      if (conflicts(exchange, other) && ++overtaken === 1) onOvertaken?.();
      if (overtaken >= wait.commands) return true;
      if (++passed === ALL_COMMANDS) onCutShort?.();
      return passed >= ALL_COMMANDS;
    },
    endsWhenIdle: () => timer.isDue,
    end: () => {
      timer.cancel();
      dispatcher.release(connection);
    },
  });
}

/** A timer, or the code that awaits a reply, waits for any commands. @param resume runs it. */
export function holdTask(
  { dispatcher, active, recorder, clock }: FaultTools,
  { fault: { wait }, exchange, overtakers }: TriggeredFault,
  resume: () => void,
): void {
  const what = exchange.role === 'timer' ? exchange.text : `the code that awaits ${exchange.text}`;
  const timer = dispatcher.startTimer(wait?.ms ?? 0);
  const startMs = clock.nowMs();
  const isOver = (): boolean => timer.isDue || overtakers.length >= (wait?.commands ?? 0);
  recorder.noteAt(exchange, `${what} is delayed`);
  active.add({
    affectsNodes: false,
    endsAfter: (other: Exchange) => {
      if (!isOver() && other.id !== null && other.name !== 'MULTI') overtakers.push(other);
      return isOver();
    },
    endsWhenIdle: isOver,
    end: () => {
      timer.cancel();
      const lateMs = clock.nowMs() - startMs;
      recorder.noteAt(
        exchange,
        `the delayed ${exchange.role === 'timer' ? 'timer fires' : 'code continues'}${lateMs > 0 ? ` after ${lateMs} ms` : ''}`,
      );
      resume();
    },
  });
}
