/** README's first test on cold code, as every test file runs it: CPU time in units of one import of ioredis. */
import { execFileSync } from 'node:child_process';
import { builtPackage } from '../built-package.js';
import type { Steps } from '../life.js';
import { median } from '../measure.js';
import { ms, type Row } from '../report.js';
import type { Settings } from '../settings.js';

const STEPS = [
  ['start', 'import and startCluster(3, 1)'],
  ['reset', 'reset() after one write'],
  ['failover', "kill() and waitFor('ok')"],
  ['advance', "advance('30m') after that"],
  ['all', 'the whole test'],
  ['rebalance', 'rebalance() of 1,000 keys without clients'],
] as const;

export function benchFirstTest({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null)
    return Promise.resolve([{ what: 'first-test: skipped, needs `npm run build`', ours: '' }]);
  const round = (cache: string): Steps =>
    Object.assign(
      {},
      ...['ioredis', 'cluster', 'server', 'rebalance'].map((subject) => measureCold(subject, built, cache)),
    );
  // Fills the code cache.
  round('on');
  const rounds = Array.from({ length: quick ? 7 : 21 }, () => ({ on: round('on'), off: round('off') }));
  return Promise.resolve([
    ...rowsOf(
      'cold',
      rounds.map(({ on }) => on),
    ),
    ...rowsOf(
      'cold, no code cache',
      rounds.map(({ off }) => off),
    ),
  ]);
}

export function measureCold(subject: string, built: string, cache: string): Steps {
  const env = { ...process.env, REDIS_TEST_CLUSTER_CODE_CACHE: cache };
  return JSON.parse(
    execFileSync(process.execPath, ['scripts/bench/first-test.js', subject, built], {
      env,
      encoding: 'utf8',
    }),
  );
}

function rowsOf(label: string, rounds: readonly Steps[]): Row[] {
  const of = (name: string): number => median(rounds.map((steps) => steps[name] ?? Number.NaN));
  const row = (name: string, what: string, base: string, baseName: string): Row => ({
    what: `${label}: ${what}`,
    ours: `cpu ${ms(of(name))}`,
    real: `${baseName}: ${ms(of(base))}`,
    ratio: (of(name) / of(base)).toFixed(2),
    value: of(name),
  });
  return [
    ...STEPS.map(([name, what]) => row(name, what, 'unit', 'import of ioredis')),
    row('server', 'import and startServer()', 'start', 'the cluster'),
  ];
}
