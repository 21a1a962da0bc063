/** A team's own limits for the calls of one drill: how many may fail, and how long one may take. */

import { toMilliseconds } from '../base/duration.js';
import { formatDuration } from '../base/words.js';
import type { DrillOptions, DrillResult } from '../kit/components/types.js';
import { formatErrorMessage } from './recovery.js';

export type DrillLimits = Pick<DrillOptions, 'maxFailed' | 'maxLatency'>;

/**
 * A sentence for each limit that the calls have exceeded.
 * @param nameOf how the user has written an option.
 */
export function exceededLimits(
  { calls, failed, errors, slowestMs }: Pick<DrillResult, 'calls' | 'failed' | 'errors' | 'slowestMs'>,
  { maxFailed, maxLatency }: DrillLimits,
  nameOf: (option: keyof DrillLimits) => string = (option) => option,
): string[] {
  const lines: string[] = [];
  const percent = (100 * failed) / calls;
  if (typeof maxFailed === 'string' ? percent > Number.parseFloat(maxFailed) : failed > (maxFailed ?? calls))
    lines.push(
      `${failed} of ${calls} calls have failed (${Math.ceil(10 * percent) / 10}%), and ${nameOf('maxFailed')} is ${maxFailed}. The first error: ${formatErrorMessage(errors[0] ?? '')}`,
    );
  const limitMs = toMilliseconds(maxLatency ?? slowestMs, 'maxLatency');
  if (Math.round(slowestMs) > limitMs) {
    // Rounding must not make the two look equal.
    const format =
      formatDuration(slowestMs) === formatDuration(limitMs)
        ? (ms: number) => `${Math.round(ms)} ms`
        : formatDuration;
    lines.push(
      `The slowest call took ${format(slowestMs)}, and ${nameOf('maxLatency')} is ${format(limitMs)}.`,
    );
  }
  return lines;
}
