/**
 * In virtual time, a suspended month should cost no more than ten plain minutes, and the heap should not grow
 * with the skipped time. The rows without virtual time name their targets.
 */
import { builtPackage } from '../built-package.js';
import { runChild } from '../child-process.js';
import type { LongAdvances, RealTimeRound } from '../children/long-advance.js';
import { median } from '../measure.js';
import { ms, type Row, thousands, times } from '../report.js';
import type { Settings } from '../settings.js';

export async function benchLongAdvance({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'long-advance: skipped, needs `npm run build`', ours: '' }];
  const { pairs, monthBytes, decadeBytes } = await runChild<LongAdvances>(
    'long-advance',
    [built, quick ? 3 : 7],
    {
      nodeFlags: ['--expose-gc'],
    },
  );
  const value = median(pairs.map(({ monthMs }) => monthMs));
  return [
    {
      what: "advance('30d', { suspend: true }) beside an idle BullMQ worker",
      ours: `cpu ${ms(value)}`,
      real: `advance('10m'): ${ms(median(pairs.map(({ plainMs }) => plainMs)))}`,
      ratio: times(median(pairs.map(({ monthMs, plainMs }) => monthMs / plainMs))),
      value,
    },
    {
      what: 'growth of the heap in ten suspended years',
      ours: `${thousands(decadeBytes / 1000)} kB`,
      real: `in 30 days: ${thousands(monthBytes / 1000)} kB`,
    },
    ...rowsOf(await runChild<RealTimeRound[]>('long-real-advance', [built, quick ? 3 : 7])),
  ];
}

function rowsOf(rounds: readonly RealTimeRound[]): Row[] {
  const row = (what: string, own: keyof RealTimeRound, label: string, other: keyof RealTimeRound): Row => {
    const value = median(rounds.map((round) => round[own]));
    return {
      what,
      ours: `cpu ${ms(value)}`,
      real: `${label}: ${ms(median(rounds.map((round) => round[other])))}`,
      ratio: times(median(rounds.map((round) => round[own] / round[other]))),
      value,
    };
  };
  return [
    row('30 suspended days without virtual time (at most 0.5x)', 'monthMs', "advance('1h')", 'plainHourMs'),
    row('  300 days (at most 2x)', 'tenMonthsMs', '30 days', 'monthMs'),
  ];
}
