/** Holds back the command of a `reorder` or a `stall`, so that others overtake it. */
import { MAX_OVERTAKING_COMMANDS } from '../schedule.js';
import { isAwaitedBy, type TriggeredFault } from '../trace.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { FaultTools } from './timed-faults.js';

/**
 * Delays a command until conflicting commands of other connections have run. `onCutShort` is called if so
 * many other commands pass that it cannot wait for the rest.
 */
export function holdCommand(
  { scheduler, active, recorder }: FaultTools,
  connection: InterceptedConnection,
  hit: TriggeredFault,
  { onOvertaken, onCutShort }: { onOvertaken?(): void; onCutShort?(): void } = {},
): void {
  const { tracedCommand, overtakers } = hit;
  const { wait } = hit.fault;
  if (wait === undefined) return;
  hit.heldAfter = recorder.entries.at(-1) ?? null;
  const companions: InterceptedConnection[] = [];
  let passed = 0;
  const timer = scheduler.startTimer(wait.ms);
  scheduler.held.add(connection);
  active.add({
    affectsNodes: false,
    holds: (rival, other) => {
      if (companions.length >= (wait.companions ?? 0) || !isAwaitedBy(tracedCommand, other, wait.signature))
        return false;
      companions.push(rival);
      scheduler.held.add(rival);
      return true;
    },
    endsAfter: (other) => {
      if (isAwaitedBy(tracedCommand, other, wait.signature) && overtakers.push(other) === 1) onOvertaken?.();
      if (overtakers.length >= wait.commands) return true;
      if (++passed === MAX_OVERTAKING_COMMANDS) onCutShort?.();
      return passed >= MAX_OVERTAKING_COMMANDS;
    },
    endsWhenIdle: () => timer.isDue,
    end: () => {
      timer.cancel();
      for (const companion of companions) scheduler.held.delete(companion);
      scheduler.release(connection);
    },
  });
}
