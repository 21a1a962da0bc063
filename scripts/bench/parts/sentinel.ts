/** CPU time of a Sentinel group with its defaults: its start and failover beside a cluster's, and a day in which nodes are down. */
import { execFileSync } from 'node:child_process';
import type { SentinelGroup, SentinelOptions, TestNode } from '../../../src/index.js';
import { builtPackage, importLibrary, type Library } from '../built-package.js';
import { costOf, median } from '../measure.js';
import { ms, type Row, thousands, times } from '../report.js';
import type { Settings } from '../settings.js';

type Costs = Readonly<Record<'start' | 'connect' | 'failover' | 'costliest' | 'sentinelBytes', number>>;
type Round<Of> = Readonly<Record<'sentinel' | 'cluster', Of>>;

const START = 'startSentinel()';
const FAILOVER = "kill() of the primary and waitFor('ok')";
/** These rounds let V8 optimize the code of a failover. */
const WARM_UP_ROUNDS = 15;

const DAYS: readonly [what: string, SentinelOptions, victims: (group: SentinelGroup) => TestNode[]][] = [
  ['healthy', {}, () => []],
  ['a replica and a Sentinel down', {}, ({ nodes, sentinels }) => [...nodes.slice(2), ...sentinels.slice(2)]],
  ['primary down, no quorum', {}, ({ primary, sentinels }) => [primary, ...sentinels.slice(1)]],
  ['primary down, no replica: 240 elections', { replicas: 0 }, ({ primary }) => [primary]],
];

export async function benchSentinel({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'sentinel: skipped, needs `npm run build`', ours: '' }];
  const rounds = quick ? 7 : 21;
  const cold = coldRows(built, rounds);
  const library = await importLibrary(built);
  return [...cold, ...(await warmRows(library, rounds)), ...(await dayRows(library, quick ? 3 : 7))];
}

function coldRows(built: string, count: number): Row[] {
  const measure = (subject: string, cache: string): Costs =>
    JSON.parse(
      execFileSync(process.execPath, ['scripts/bench/sentinel.js', subject, built], {
        env: { ...process.env, REDIS_TEST_CLUSTER_CODE_CACHE: cache },
        encoding: 'utf8',
      }),
    );
  const round = (cache: string): Round<Costs> => ({
    sentinel: measure('sentinel', cache),
    cluster: measure('cluster', cache),
  });
  // Fills the code cache.
  round('on');
  const rounds = Array.from({ length: count }, () => round('on'));
  // Files from the code cache do not appear in require.cache.
  const { sentinel, cluster } = round('off');
  return [
    compared(`cold: import and ${START}`, rounds, ({ start }) => start),
    compared("cold: the same and a client's first commands", rounds, ({ start, connect }) => start + connect),
    compared(`cold: ${FAILOVER}`, rounds, ({ failover }) => failover),
    compared(
      'warming up: the most expensive of the next four failovers',
      rounds,
      ({ costliest }) => costliest,
    ),
    {
      what: 'Sentinel: its code that is loaded',
      ours: `${thousands(sentinel.sentinelBytes)} bytes`,
      real: `a cluster: ${thousands(cluster.sentinelBytes)} bytes`,
    },
  ];
}

async function warmRows(library: Library, count: number): Promise<Row[]> {
  const measure = async (start: () => ReturnType<Library['startSentinel' | 'startCluster']>) => {
    let starting: ReturnType<typeof start> | undefined;
    const startCost = await costOf(() => (starting = start()));
    await using deployment = await (starting as ReturnType<typeof start>);
    const failoverCost = await costOf(async () => {
      await deployment.nodes[0]?.kill();
      await deployment.waitFor('ok');
    });
    return { start: startCost.cpuMs, failover: failoverCost.cpuMs };
  };
  const rounds: Round<Pick<Costs, 'start' | 'failover'>>[] = [];
  for (let seed = 1; seed <= WARM_UP_ROUNDS + count; seed++) {
    const sentinel = await measure(() => library.startSentinel({ seed }));
    const cluster = await measure(() => library.startCluster(3, 1, { seed }));
    if (seed > WARM_UP_ROUNDS) rounds.push({ sentinel, cluster });
  }
  return [
    compared(`warm: ${START}`, rounds, ({ start }) => start),
    compared(`warm: ${FAILOVER}`, rounds, ({ failover }) => failover),
  ];
}

async function dayRows(library: Library, count: number): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [what, options, victimsOf] of DAYS) {
    const costs: number[] = [];
    for (let seed = 1; seed <= count; seed++) {
      await using group = await library.startSentinel({ ...options, clock: 'manual', seed });
      for (const node of victimsOf(group)) await node.kill();
      costs.push((await costOf(() => group.advance('1d'))).cpuMs);
    }
    const value = median(costs);
    rows.push({ what: `Sentinel, warm: advance('1d'), ${what}`, ours: `cpu ${ms(value)}`, value });
  }
  return rows;
}

function compared<Of>(what: string, rounds: readonly Round<Of>[], costOfStep: (costs: Of) => number): Row {
  const value = median(rounds.map(({ sentinel }) => costOfStep(sentinel)));
  const ofCluster = median(rounds.map(({ cluster }) => costOfStep(cluster)));
  return {
    what: `Sentinel, ${what}`,
    ours: `cpu ${ms(value)}`,
    real: `a cluster: ${ms(ofCluster)}`,
    ratio: times(value / ofCluster),
    value,
  };
}
