/** Holds back the command of a `reorder` or a `stall`, so that others overtake it. */
import { ALL_COMMANDS } from '../schedule.js';
import { isAwaitedBy, type TriggeredFault } from '../trace.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { FaultTools } from './timed-faults.js';

/**
 * The command waits for conflicting commands of other connections.
 * `onCutShort` is called if so many other commands pass that it cannot wait for the rest.
 */
export function holdCommand(
  { dispatcher, active }: FaultTools,
  connection: InterceptedConnection,
  { fault: { wait }, exchange, overtakers }: TriggeredFault,
  { onOvertaken, onCutShort }: { onOvertaken?(): void; onCutShort?(): void } = {},
): void {
  if (wait === undefined) return;
  let passed = 0;
  const timer = dispatcher.startTimer(wait.ms);
  dispatcher.held.add(connection);
  active.add({
    affectsNodes: false,
    endsAfter: (other) => {
      if (isAwaitedBy(exchange, other, wait.signature) && overtakers.push(other) === 1) onOvertaken?.();
      if (overtakers.length >= wait.commands) return true;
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
