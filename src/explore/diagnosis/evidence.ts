/** The input and output types of the rules that diagnose a failed run. */
import type { Experiment } from '../experiment.js';
import {
  commandHitByFault,
  keyPatternOf,
  type RunFailure,
  type RunTrace,
  type TracedCommand,
  type TriggeredFault,
} from '../trace.js';
import type { FindingCause } from '../types.js';
import { clientErrorText } from './client-error.js';
import { type CommandHistory, commandHistoryOf } from './history.js';

/** One way in which a failed run departs from the run without faults. */
export interface SuspectedCause {
  readonly cause: FindingCause;
  readonly title: string;
  /** The advice for the user. Empty if the run does not show what would help. */
  readonly remedy: string;
  /** The command that is blamed. The report shows it besides the commands that faults hit. */
  readonly subject: TracedCommand;
  /** An id for this suspected cause. It is the same in every run that has the cause, whatever the fault. */
  readonly key: string;
  /** An extra line for the report, if the commands alone do not show the difference. */
  readonly detail?: string;
  /**
   * Describes a rerun with this suspected cause removed. If the scenario still fails in that rerun, the cause
   * is not reported.
   */
  readonly experiment?: Experiment | undefined;
  /**
   * Describes a fallback rerun that tests this suspected cause. The rerun is imprecise, because it can remove
   * unrelated causes too. So it is used only if the cause would otherwise be reported untested.
   */
  readonly lastResort?: Experiment | undefined;
  /**
   * Whether the error itself shows this cause. The cause is then reported even if the rerun that tests it is
   * inconclusive, but not if that rerun rules it out.
   */
  readonly isEvident?: boolean;
  /**
   * Marks a suspected cause as less likely.
   * - `weak`: it is often harmless, so causes without this mark are preferred.
   * - `needs proof`: it is reported only if a rerun without it confirms it.
   */
  readonly weight?: 'weak' | 'needs proof';
}

export interface Evidence {
  readonly run: RunTrace;
  readonly history: CommandHistory;
  readonly failure: RunFailure;
  /**
   * The name and message of the error that ended the run, if it came from a Redis client. Otherwise empty.
   */
  readonly clientText: string;
  readonly last: TriggeredFault;
  /** The command of the last fault. */
  readonly hit: TracedCommand;
  /**
   * Makes the rules behave as in release 0.3, to match `accept` entries from that release. It ignored keys
   * behind a pattern and reads before a write in a pipeline, and treated a list rotation as a removal.
   */
  readonly asReleased?: true;
}

/**
 * Collects the input of the diagnosis rules.
 * @param run a run that failed, with at least one fault.
 */
export function evidenceOf(run: RunTrace): Evidence {
  const failure = run.failure as RunFailure;
  const last = run.triggered.at(-1) as TriggeredFault;
  const hit = commandHitByFault(run, last.tracedCommand);
  return {
    run,
    history: commandHistoryOf(run),
    failure,
    clientText: failure.source === 'hang' ? '' : clientErrorText(failure.error),
    last,
    hit,
  };
}

/**
 * Creates a SuspectedCause.
 * @param group differences with the same cause and group count as one. Default: the command and its key.
 */
export function suspectedCause(
  cause: FindingCause,
  subject: TracedCommand,
  title: string,
  remedy: string,
  group = commandGroupOf(subject),
): SuspectedCause {
  return { cause, subject, title, remedy, key: `${cause} ${group}` };
}

export function withExperiment(experiment: Experiment | undefined, found: SuspectedCause): SuspectedCause {
  return { ...found, experiment };
}

export function withFallbackExperiment(
  lastResort: Experiment | undefined,
  found: SuspectedCause,
): SuspectedCause {
  return { ...found, lastResort };
}

/**
 * Whether an assertion or an error of the application has ended the run, which says nothing about the cause.
 */
export function isApplicationError({ failure: { source }, clientText }: Evidence): boolean {
  return clientText === '' && (source === 'scenario' || source === 'action');
}

export function asWeakSuspect(found: SuspectedCause): SuspectedCause {
  return { ...found, weight: 'weak' };
}

/** A grouping key that is equal for commands which differ only in the ids within their keys. */
export function commandGroupOf(one: TracedCommand): string {
  const pattern = keyGroupOf(one, one.keys[0]);
  return `${pattern === '' ? (one.id?.signature ?? one.signatures[1]) : one.signatures[1]} ${pattern}`;
}

/** The key with `#` in place of its ids, for grouping. Empty if the command's key is random. */
export function keyGroupOf({ id, signatures: [specific] }: TracedCommand, key = ''): string {
  return id !== null && id.signature !== specific ? '' : keyPatternOf({ keys: [key] });
}

export function faultText({ fault: { kind } }: TriggeredFault): string {
  return `${/^[aeiou]/.test(kind) ? 'an' : 'a'} ${kind}`;
}

/** Whether the run timed out in real time and may only be slow. A repeated write is not blamed for that. */
export function hasTimedOutInRealTime({ failure }: Evidence): boolean {
  return failure.source === 'hang' && failure.needsMs === undefined;
}
