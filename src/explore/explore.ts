/** The public function explore(). Everything else in this folder is loaded at its first call. */
import type { OptionsInput } from '../api/types/options-input.js';
import { withCallSiteAsync } from '../base/call-site.js';
import type {
  ExploreContext,
  ExploreOptions,
  ExploreResult,
  ExploreSentinelContext,
  ExploreSentinelOptions,
  ExploreServerContext,
  ExploreServerOptions,
} from './types.js';

/**
 * Runs a scenario without faults to record its commands, then again on a new cluster for each command and each fault that
 * can apply to it. A run fails when the scenario throws, hangs or leaves an unhandled rejection.
 *
 * @returns how much was covered.
 * @throws ExplorationFailure with the smallest schedule for each cause of failure, or if no fault was tried.
 * @throws RedisTestClusterError INVALID_ARGUMENT; UNSUPPORTED with an `engine`.
 * @example
 * await explore({ masters: 3, replicas: 1 }, async ({ cluster, withFaults, defer }) => {
 *   const redis = new Redis.Cluster(cluster.seeds);
 *   defer(() => redis.disconnect());
 *   await withFaults(() => redis.sadd('charged', 'order-1'));
 *   expect(await redis.scard('charged')).toBe(1);
 * });
 */
export function explore(
  options: OptionsInput<ExploreOptions>,
  scenario: (context: ExploreContext) => unknown,
): Promise<ExploreResult>;
/** Explores a scenario on a standalone server. */
export function explore(
  options: OptionsInput<ExploreServerOptions>,
  scenario: (context: ExploreServerContext) => unknown,
): Promise<ExploreResult>;
/** Explores a scenario on a primary with replicas and Sentinels. */
export function explore(
  options: OptionsInput<ExploreSentinelOptions>,
  scenario: (context: ExploreSentinelContext) => unknown,
): Promise<ExploreResult>;
/** Explores a scenario with the default options: 3 masters with 1 replica each. */
export function explore(scenario: (context: ExploreContext) => unknown): Promise<ExploreResult>;
export function explore(first: unknown, second?: unknown): Promise<ExploreResult> {
  const [options, scenario] =
    typeof first === 'function' && second === undefined ? [{}, first] : [first, second];
  return withCallSiteAsync('explore()', explore, async () => {
    const { exploreScenario } = await import('./exploration.js');
    return await exploreScenario(options, scenario);
  });
}
