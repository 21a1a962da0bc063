/** explore() in a file under the setup entry: the application's own addresses lead to the nodes of each run. */
import type { TopologyKind } from '../../api/capabilities.js';
import { outsideVirtualTime } from '../../runtime/natives.js';
import { type Loan, setUpDeployments, setUpFile } from '../start/current-deployment.js';
import { current, leaveFileScope } from '../virtual-time/context.js';
import { ExplorationFailure } from './exploration-failure.js';
import { type Plan, planOf } from './plan.js';
import type { ExploreResult } from './types.js';

const TOPOLOGY_OPTIONS = { cluster: {}, standalone: { standalone: true }, sentinel: { sentinel: true } };

/** @param onCluster to be called if the scenario asks for `cluster`. It throws if the run has another topology. */
type Explore = (plan: Plan, onCluster: (() => void) | null) => Promise<ExploreResult>;

/** Works without the entry too. @throws RedisTestClusterError INVALID_ARGUMENT, before anything is started. */
export async function exploreInFile(options: unknown, explore: Explore): Promise<ExploreResult> {
  const given = Object(options) as Readonly<Record<string, unknown>>;
  const alone = (onCluster: (() => void) | null = null): Promise<ExploreResult> => {
    const plan = planOf(options);
    return leaveFileScope(() => explore(plan, onCluster));
  };
  const { lender } = setUpFile;
  // Such runs have addresses of their own.
  if (lender === null || given !== options || given['port'] !== undefined || Number(given['concurrency']) > 1)
    return await alone();
  const named = namedKindOf(given);
  const kind =
    named ??
    (lender.optionsOf('cluster') ? 'cluster' : setUpDeployments[0]?.parts.topology.kind) ??
    'cluster';
  const inherited = lender.optionsOf(kind) as { readonly config?: object } | null;
  if (inherited === null) return await alone();
  const defined = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  const merged = { ...inherited, ...TOPOLOGY_OPTIONS[kind], ...defined };
  const config = { ...inherited.config, ...(given['config'] as object) };
  // Without a topology in the options, the scenario may also have been written for the default cluster.
  const isGuessed = named === null && kind !== 'cluster';
  let plan: Plan;
  try {
    planOf(merged);
    plan = planOf({ ...merged, config });
  } catch (error) {
    if (!isGuessed) throw error;
    let usesCluster = false;
    return await alone(() => {
      usesCluster = true;
    }).catch((failure: unknown) => {
      // A scenario that ignores the cluster was written for the file's nodes, so what they lack is the reason.
      const hasMissedNodes =
        !usesCluster && failure instanceof ExplorationFailure && failure.coverage.schedules === 0;
      throw hasMissedNodes ? withLack(failure, error as Error) : failure;
    });
  }
  let needsCluster = false;
  const onCluster = (): never => {
    needsCluster = true;
    throw new Error('the scenario needs a cluster');
  };
  // A client that is still connecting would reach the file's nodes after the loan has closed their connections.
  for (const { parts } of [...setUpDeployments]) if (!parts.isStopped) await parts.time.settle();
  const loan = await lender.lend(kind, plan.virtualTime);
  const run = (): Promise<ExploreResult> => explore(withLoan(plan, loan), isGuessed ? onCluster : null);
  try {
    // A clock that is lent must not also be waiting for the exploration.
    const isLent = loan.clock !== null && loan.clock.application === current();
    return await (isLent ? outsideVirtualTime(run) : leaveFileScope(run));
  } catch (error) {
    if (!needsCluster) throw error;
  } finally {
    await loan.end();
  }
  return await alone();
}

function withLack(failure: ExplorationFailure, lack: Error): ExplorationFailure {
  const { message, stack = '' } = failure;
  failure.message += `\nThe scenario ran on a cluster of its own, because the options do not fit the nodes of the setup entry: ${lack.message}`;
  failure.stack = stack.replace(message, () => failure.message);
  return failure;
}

function namedKindOf({
  standalone,
  sentinel,
  masters,
}: Readonly<Record<string, unknown>>): TopologyKind | null {
  if (sentinel === true) return 'sentinel';
  if (standalone === true) return 'standalone';
  return [standalone, sentinel, masters].some((value) => value !== undefined) ? 'cluster' : null;
}

function withLoan(plan: Plan, loan: Loan): Plan {
  const signal = plan.signal === undefined ? loan.signal : AbortSignal.any([plan.signal, loan.signal]);
  const { clock } = loan;
  return {
    ...plan,
    loan,
    signal,
    sharesClients: true,
    // The application lives on, so its date never goes back.
    start: (seed) => plan.start(seed, clock === null ? {} : { startTime: clock.application.clock.dateMs }),
  };
}
