/** The error NO_VERDICT: a use is silent after the outage, but correct code could be so too. */

import { RedisTestClusterError } from '../base/error.js';
import { countWithNoun, formatDuration } from '../base/words.js';
import type { DrillCall, DrillCalls } from './calls.js';
import { describeBrokenUse, type Finding, withFinding } from './not-recovered.js';
import { DRILL_CALL } from './preconditions.js';
import { formatFailure } from './recovery.js';
import type { BrokenUse } from './uses.js';

/** A 429 has come with an outage if one of this many calls after its start is the first to get it. */
const FIRST_CALLS = 2;
export const RAISE_LIMIT = 'Raise the limit while you drill, which takes up to 500 calls.';

interface Evidence {
  readonly calls: DrillCalls;
  readonly everyMs: number;
  /** Since when the uses should have worked. */
  readonly sinceMs: number;
  readonly nowMs: number;
  /** When each round of the outage began. */
  readonly outagesAtMs: readonly number[];
  /** Whether a connection has not come back, or none of the request's own uses has. */
  readonly mayHaveLostClient: boolean;
}

/**
 * Tells the silences that prove nothing from those that do.
 * @returns the uses that are surely broken, or else why there is no verdict.
 */
export function sortOutDoubts(broken: readonly BrokenUse[], evidence: Evidence): BrokenUse[] | Finding {
  const limited = behindRateLimit(broken, evidence);
  const busy = broken.filter(({ use, error }) => error === null && use?.hasUnknownGap);
  const certain = broken.filter((one) => !limited.includes(one) && !busy.includes(one));
  if (certain.length > 0) return certain;
  return limited.length > 0 ? rateLimitFinding(limited, evidence.calls) : busyFinding(busy, evidence);
}

/** @param ignored the names that `ignore` has already. */
export function noVerdict(outage: string, finding: Finding, ignored: readonly string[]): Error {
  return withFinding(
    (text) =>
      new RedisTestClusterError('NO_VERDICT', `${DRILL_CALL}: there is no verdict on ${outage}.\n${text}`),
    finding,
    ignored,
  );
}

/** The silent uses that calls cause, if too few calls have got past a rate limit to show them. */
function behindRateLimit(broken: readonly BrokenUse[], evidence: Evidence): BrokenUse[] {
  const { calls, everyMs, sinceMs, outagesAtMs, mayHaveLostClient } = evidence;
  const watched = calls.all.filter(({ startMs, endMs }) => startMs >= sinceMs && endMs !== null);
  const admitted = watched.filter(isAdmitted).length;
  if (admitted === watched.length) return [];
  // Many limiters also answer 429 if their own client fails.
  const firstMs = calls.all[calls.all.findLastIndex(isAdmitted) + 1]?.startMs ?? Number.NaN;
  const cameWithOutage = outagesAtMs.some(
    (atMs) => firstMs >= atMs - everyMs && firstMs <= atMs + FIRST_CALLS * everyMs,
  );
  if (cameWithOutage && mayHaveLostClient) return [];
  return broken.filter(({ use, error }) => {
    if (use === null || error !== null) return false;
    const { kind, isOwn, isUsuallyBlocked, queueKeys, gapMs } = use.traits;
    const waitsByItself = !isOwn && (kind === 'subscription' || isUsuallyBlocked || queueKeys.length > 0);
    return !waitsByItself && admitted * everyMs < 2 * gapMs;
  });
}

function isAdmitted(call: DrillCall): boolean {
  return call.endMs !== null && !call.isLimited;
}

function rateLimitFinding(limited: readonly BrokenUse[], { all }: DrillCalls): Finding {
  const failure = all.findLast(({ isLimited }) => isLimited)?.failure;
  const calls = countWithNoun(
    all.findIndex(({ isLimited }) => isLimited),
    'call',
  );
  return {
    lines: [
      `The drill has used up a rate limit after ${calls}. ${failure ? formatFailure(failure) : 'The response has the status 429.'}`,
      'These uses of Redis may be silent only for that reason:',
      ...limited.map(describeBrokenUse),
    ],
    ignore: [],
    advice: [RAISE_LIMIT],
  };
}

function busyFinding(busy: readonly BrokenUse[], { nowMs, sinceMs }: Evidence): Finding {
  return {
    lines: [
      `A worker has taken no job for ${formatDuration(nowMs - sinceMs)}. It has stopped, or one job takes that long:`,
      ...busy.map(describeBrokenUse),
    ],
    ignore: busy.map(({ name }) => name),
    advice: ['Check its output. For a verdict, let a job take under 10 s while you drill.'],
  };
}
