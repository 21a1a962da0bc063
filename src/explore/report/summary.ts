/** Says how much an exploration covered, and what it did not. */
import { countWithNoun } from '../../base/words.js';
import type { ExploreCoverage } from '../types.js';

const NO_RACE = {
  'nothing overlaps': 'No race was tried: no two tasks were under way at the same time.',
  'not triggered': 'No race was tried.',
  'needs slow-task':
    "No race was tried: reorder needs concurrent commands on two connections. For tasks that share one, use faults: 'all' with virtualTime: true.",
};

export interface ExplorationStatus {
  readonly runs: number;
  readonly commands: number;
  readonly coverage: ExploreCoverage;
  /** Why a fault could not be carried out. */
  readonly obstacle: string | null;
  /** The limit that ended the search. */
  readonly stoppedBy: string | null;
  /** How many commands conflicted with more commands of other connections than could be tried. */
  readonly dropped: number;
  /**
   * Why the search tried no race between clients. Null if it tried one, or if none was requested or possible.
   */
  readonly untriedRace: keyof typeof NO_RACE | null;
  /** Describes a function passed to defer() that did not end. */
  readonly stuckCleanup: string | null;
  readonly hasUnseenCommands: boolean;
  /** The virtual duration of each run that timed out in real time, but passed in virtual time. */
  readonly slowRunsMs: readonly number[];
}

export function secondsText(ms: number): string {
  return `${ms < 10_000 ? Math.round(ms) / 1000 : Math.round(ms / 1000)} s`;
}

export function explorationSummary(
  {
    runs,
    commands,
    coverage,
    obstacle,
    stoppedBy,
    dropped,
    untriedRace,
    stuckCleanup,
    hasUnseenCommands,
    slowRunsMs,
  }: ExplorationStatus,
  seed: number,
  unconfirmed: readonly string[],
  accepted: readonly string[],
): string {
  const { schedules, covered, notTriggered, notRun } = coverage;
  return [
    `Covered ${covered} of ${countWithNoun(schedules, 'fault schedule')} for ${countWithNoun(commands, 'command')} in ${countWithNoun(runs, 'run')}.`,
    schedules === 0 && 'None of the selected faults applies to these commands.',
    notRun > dropped &&
      `Stopped by ${stoppedBy ?? 'maxRuns'} with ${notRun - dropped} left; the sample was chosen by seed ${seed}.`,
    dropped > 0 &&
      `For ${countWithNoun(dropped, 'task')}, so many commands could run first that some orders were left out.`,
    untriedRace !== null && NO_RACE[untriedRace],
    stuckCleanup,
    notTriggered > 0 &&
      `In ${notTriggered}, a fault never triggered${obstacle === null ? '' : ` (${obstacle})`}.`,
    hasUnseenCommands && 'No fault could hit the commands that a client sent after CLIENT REPLY.',
    slowRunsMs.length > 0 &&
      `In ${slowRunsMs.length}, the scenario recovered slowly, in up to ${secondsText(Math.max(...slowRunsMs))}; virtualTime: true saves the wait.`,
    accepted.length > 0 && `Accepted ${countWithNoun(accepted.length, 'finding')}: ${accepted.join('; ')}.`,
    unconfirmed.length > 0 &&
      `${countWithNoun(unconfirmed.length, 'failure')} did not repeat: ${unconfirmed.join(' ')}`,
  ]
    .filter(Boolean)
    .join(' ');
}
