/** Estimates how long a series of outages takes. */

import { toMilliseconds } from '../../base/duration.js';
import { countWithNoun } from '../../base/words.js';
import type { DrillArguments } from './arguments.js';
import type { PlannedOutage } from './plan.js';

const HEALTHY_CALLS = 33;
/** The usual time of the application's start, and of an outage until the nodes are ok. */
const START_AND_OUTAGE_MS = 30_000;
const LONG_OUTAGE_MS = 600_000;
const SUGGESTED_JOBS = 4;

type Given = Pick<DrillArguments, 'run' | 'options' | 'jobs' | 'needsFreePort'>;

/** The first line of a series. Whether the application can skip time is not known yet. */
export function formatForecast(plan: readonly PlannedOutage[], given: Given): string {
  const timeWith = (jobs: number): string => formatRoughly(totalMs(plan, given, jobs));
  const more = Math.min(SUGGESTED_JOBS, plan.length);
  const faster =
    given.jobs < more
      ? `, or ${timeWith(more)} with --jobs ${more}${given.needsFreePort ? '' : ' and {port}'}`
      : '';
  return [
    `Drilling ${countWithNoun(plan.length, 'outage')}, each on a new start of the application.`,
    `That takes about ${timeWith(given.jobs)} in real time${faster}.${given.run.realTime ? '' : ' Node.js applications usually skip most of it.'}`,
  ].join('\n');
}

/** @param tookMs the real time of each outage that has its verdict. */
export function formatTimeLeft(
  open: readonly PlannedOutage[],
  tookMs: ReadonlyMap<PlannedOutage, number>,
  given: Given,
): string {
  const speed = [...tookMs.values()].reduce((sum, ms) => sum + ms, 0) / totalMs([...tookMs.keys()], given, 1);
  return `about ${formatRoughly(speed * totalMs(open, given, given.jobs))} left`;
}

function totalMs(outages: readonly PlannedOutage[], { options }: Given, jobs: number): number {
  const ends = Array<number>(Math.min(jobs, outages.length)).fill(0);
  for (const { name } of outages) {
    const everyMs = toMilliseconds(options.every ?? (name === 'empty-restart' ? '6s' : '1s'), 'every');
    const outageMs = START_AND_OUTAGE_MS + (name === 'long-outage' ? LONG_OUTAGE_MS : 0);
    const startMs = Math.min(...ends);
    ends[ends.indexOf(startMs)] =
      startMs + HEALTHY_CALLS * everyMs + outageMs + toMilliseconds(options.within ?? '60s', 'within');
  }
  return Math.max(...ends);
}

function formatRoughly(ms: number): string {
  return ms < 90_000 ? `${Math.ceil(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`;
}
