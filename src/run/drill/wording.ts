/** The wording of an outage's verdict, and of the reasons for which it has none. */

import { CommandLineError } from '../../cli/command-line-error.js';
import { MUST_USE_REDIS } from '../../kit/drills/healthy-calls.js';
import type { Finding } from '../../kit/drills/not-recovered.js';
import { quoteForTerminal } from '../launcher/arguments.js';
import { LATE_START, type OutageName } from './arguments.js';
import { LATE_START_ADVICE } from './late-start.js';
import type { OutageRow, Refusal } from './messages.js';
import { describeEnd, type ProcessEnd } from './process-ledger.js';

export type Verdict = Pick<OutageRow, 'verdict' | 'recoveryMs' | 'details'>;

/** Ends the whole series at once, because no other start may be tried. */
export class SeriesError extends CommandLineError {}

/** @param errors the lines of the application's output that may explain it. */
export function notRecoveredVerdict(
  outage: OutageName,
  finding: Finding,
  errors: readonly string[],
): Verdict {
  const flags = finding.ignore.map((use) => `--ignore ${quoteForTerminal(use)}`).join(' ');
  const details = [
    ...finding.lines,
    ...(flags === '' ? [] : [`If that is intended, add ${flags}`]),
    ...errors,
    ...(outage === LATE_START ? [LATE_START_ADVICE] : finding.advice),
  ];
  return { verdict: 'NOT RECOVERED', recoveryMs: null, details };
}

/**
 * @param what says in a sentence which process has ended.
 * @param lines the application's errors, and what has followed.
 * @param restarts whether --restart is given.
 */
export function crashedVerdict(what: string, lines: readonly string[], restarts: boolean): Verdict {
  const remedy = restarts
    ? '--restart has not brought it back. It starts only the command, or each process of a Procfile.'
    : 'If production restarts it, add --restart, with --procfile if there are several processes.';
  const details = [`${what} ${remedy}`, ...lines];
  return { verdict: 'CRASHED', recoveryMs: null, details };
}

/** Refuses a start in which these processes have failed. */
export function deadProcesses(ends: readonly ProcessEnd[]): CommandLineError {
  return new CommandLineError(
    `drill: before any outage, the ${ends.map(describeEnd).join(', and the ')}. A verdict without it would prove nothing.\nIf it may end, name it with --ignore.`,
  );
}

/** Words the refusal of a drill or of the launcher for this command, and adds the application's errors. */
export function refusalOf(
  error: Error,
  errors: readonly string[],
  redact: (text: string) => string,
): Refusal {
  const text = error.message
    .replace(/^(?:drill\(\)|run):/, 'drill:')
    .replace(/the option every, as in \{ every: '(\w+)' \}/, '--every $1')
    .replace('run --real-time', '--real-time');

  return {
    kind: 'refusal',
    text: [redact(text), ...errors].join('\n  '),
    scope: scopeOf(error),
  };
}

function scopeOf(error: Error): Refusal['scope'] {
  if (error instanceof SeriesError) return 'series';
  return error.message.includes(MUST_USE_REDIS) ? 'deployment' : 'start';
}
