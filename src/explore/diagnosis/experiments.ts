/**
 * Builds experiments: plans for rerunning a failed scenario with one suspected cause removed. A function
 * returns undefined if its cause cannot be removed from the given run.
 */
import type { Experiment, UndoneEffect } from '../experiment.js';
import type { ExploreFaultKind, PlannedFault } from '../schedule.js';
import type { RunTrace, TracedCommand, TriggeredFault } from '../trace.js';
import type { CommandHistory } from './history.js';

/** Plans a rerun in which these commands are not executed, but get the same replies as in the failed run. */
export function rerunWithoutEffect(
  commands: readonly TracedCommand[],
  condition: string,
): Experiment | undefined {
  const removals = commands.flatMap(({ place, frame, isPassive }): UndoneEffect[] =>
    place === null || frame === null || isPassive ? [] : [{ kind: 'effect', at: place, reply: frame }],
  );
  return removals.length === 0 ? undefined : { removals, condition };
}

export function rerunWithMilderFault(
  { fault: { at } }: TriggeredFault,
  kind: ExploreFaultKind,
  condition: string,
  stage?: PlannedFault['stage'],
): Experiment {
  return { removals: [{ kind: 'fault', at, milder: { kind, at, ...(stage && { stage }) } }], condition };
}

/** Plans a rerun without this fault. Use it when the suspected cause is the fault's only effect. */
export function rerunWithoutFault({ at }: PlannedFault, condition: string): Experiment {
  return { removals: [{ kind: 'fault', at, milder: null }], condition };
}

export function rerunWithoutOldPrimary({ triggered }: RunTrace): Experiment | undefined {
  if (!triggered.some(({ fault }) => fault.kind === 'failover')) return undefined;
  return { removals: [{ kind: 'old-primary' }], condition: 'the failover comes only after the last command' };
}

export function rerunWithAbortedExec({ place }: TracedCommand): Experiment | undefined {
  if (place === null) return undefined;
  return {
    removals: [{ kind: 'effect', at: place, reply: ['*-1\r\n'] }],
    condition: 'that transaction is aborted',
  };
}

/**
 * Plans a rerun in which the connection of a blocking command or subscription stays open. Returns undefined
 * unless the fault is an outage that leaves the nodes running, because a connection cannot outlive its node.
 */
export function rerunKeepingBlockedClient(
  { fault }: TriggeredFault,
  { signatures, text }: TracedCommand,
): Experiment | undefined {
  if (fault.kind !== 'outage' && fault.kind !== 'false-recovery') return undefined;
  return {
    removals: [{ kind: 'lost-wait', signature: signatures[1] as string }],
    condition: `the connection of ${text} stays open`,
  };
}

export function rerunKeepingData(): Experiment {
  return { removals: [{ kind: 'lost-data' }], condition: 'the node keeps its data in the restart' };
}

export function rerunKeepingScripts(history: CommandHistory): Experiment {
  const scripts = [...new Set([...history.scripts, ...(history.baseline?.scripts ?? [])])];
  return { removals: [{ kind: 'missing-script', scripts }], condition: 'the nodes keep their scripts' };
}

export function rerunDeliveringMessage({ place }: TracedCommand, channel?: string): Experiment | undefined {
  if (place === null) return undefined;
  return {
    removals: [{ kind: 'lost-message', at: place, channel }],
    condition: 'the message reaches its subscriber',
  };
}
