/**
 * Runs explore() in a test file whose nodes were started by this package's test setup. The application is
 * already configured with the addresses of those nodes, so the addresses are redirected to the new nodes of
 * each run.
 */
import type { TopologyKind } from '../api/capabilities.js';
import { currentApplication, leaveFileScope } from '../interception/virtual-time/context.js';
import { setupEntryDeployments } from '../kit/start/current-deployment.js';
import { outsideVirtualTime } from '../runtime/natives.js';
import { ExplorationFailure } from './exploration-failure.js';
import { type ExploreRedirect, setupEntry } from './exploration-host.js';
import { type ResolvedExploreOptions, resolveExploreOptions } from './explore-options.js';
import type { ExploreResult } from './types.js';

const TOPOLOGY_OPTIONS = { cluster: {}, standalone: { standalone: true }, sentinel: { sentinel: true } };

/**
 * Runs an exploration.
 * @param onCluster to be called when the scenario reads `cluster` from its argument. The callback throws if
 * the run has a standalone server or a Sentinel group instead.
 */
type Explore = (plan: ResolvedExploreOptions, onCluster: (() => void) | null) => Promise<ExploreResult>;

/**
 * Runs an exploration. If this package's test setup has started nodes for the test file, the runs reuse the
 * options and addresses of those nodes.
 * @throws RedisTestClusterError INVALID_ARGUMENT, before anything is started.
 */
export async function exploreUnderSetup(options: unknown, explore: Explore): Promise<ExploreResult> {
  const given = Object(options) as Readonly<Record<string, unknown>>;
  const alone = (onCluster: (() => void) | null = null): Promise<ExploreResult> => {
    const plan = resolveExploreOptions(options);
    return leaveFileScope(() => explore(plan, onCluster));
  };
  const { explorationHost } = setupEntry;
  // Do not reuse the addresses of the test file's nodes if there are none, or if the option `port` or
  // `concurrency` rules that out.
  if (
    explorationHost === null ||
    given !== options ||
    given['port'] !== undefined ||
    Number(given['concurrency']) > 1
  )
    return await alone();
  const named = namedKindOf(given);
  const kind =
    named ??
    (explorationHost.optionsOf('cluster') ? 'cluster' : setupEntryDeployments[0]?.kit.topology.kind) ??
    'cluster';
  const inherited = explorationHost.optionsOf(kind) as { readonly config?: object } | null;
  if (inherited === null) return await alone();
  const defined = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  // `masters` and `layout` exclude each other, so either replaces both of the file's.
  const shape = 'masters' in defined || 'layout' in defined ? { masters: undefined, layout: undefined } : {};
  const merged = { ...inherited, ...shape, ...TOPOLOGY_OPTIONS[kind], ...defined };
  const config = { ...inherited.config, ...(given['config'] as object) };
  // If the options name no topology, the test file's topology is only a guess: the scenario may expect the
  // cluster that explore() starts by default.
  const isGuessed = named === null && kind !== 'cluster';
  let plan: ResolvedExploreOptions;
  try {
    resolveExploreOptions(merged);
    plan = resolveExploreOptions({ ...merged, config });
  } catch (error) {
    if (!isGuessed) throw error;
    let usesCluster = false;
    return await alone(() => {
      usesCluster = true;
    }).catch((failure: unknown) => {
      // The options did not fit the test file's nodes, so the scenario ran on a separate cluster. If it never
      // used `cluster` and no fault could be tried, it was written for the file's nodes. In that case, add to
      // the error why the options did not fit.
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
  // Let clients finish connecting first. Otherwise they would reach the test file's nodes after redirect() has
  // closed the connections to them.
  for (const { kit } of [...setupEntryDeployments]) if (!kit.isStopped) await kit.time.settle();
  const redirection = await explorationHost.redirect(kind, plan.virtualTime);
  const run = (): Promise<ExploreResult> =>
    explore(withRedirection(plan, redirection), isGuessed ? onCluster : null);
  try {
    // If the runs use the caller's virtual clock, run the exploration's own code outside virtual time.
    // Otherwise the clock would wait for that code before it advances.
    const hasFileClock = redirection.clock !== null && redirection.clock.application === currentApplication();
    return await (hasFileClock ? outsideVirtualTime(run) : leaveFileScope(run));
  } catch (error) {
    if (!needsCluster) throw error;
  } finally {
    await redirection.end();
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
  layout,
}: Readonly<Record<string, unknown>>): TopologyKind | null {
  if (sentinel === true) return 'sentinel';
  if (standalone === true) return 'standalone';
  return [standalone, sentinel, masters, layout].some((value) => value !== undefined) ? 'cluster' : null;
}

function withRedirection(plan: ResolvedExploreOptions, redirection: ExploreRedirect): ResolvedExploreOptions {
  const signal =
    plan.signal === undefined ? redirection.signal : AbortSignal.any([plan.signal, redirection.signal]);
  const { clock } = redirection;
  return {
    ...plan,
    redirection,
    signal,
    sharesClients: true,
    // The application keeps running across runs, and its date must not go back. So the nodes of each run
    // start at the application's current date.
    start: (seed) => plan.start(seed, clock === null ? {} : { startTime: clock.application.clock.dateMs }),
  };
}
