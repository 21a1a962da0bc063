/** What the setup entry offers to explore(). */
import type { TopologyKind } from '../api/capabilities.js';
import type { ExploreClockHandover } from '../interception/virtual-time/runners/file-scope.js';
import type { Deployment } from '../kit/topologies/deployment.js';

/**
 * Temporarily sends the application's connections to the nodes that explore() starts, instead of to the nodes
 * that `redis-test-cluster/setup` has started.
 * @internal
 */
export interface ExploreRedirect {
  /** Aborts when the test has ended. */
  readonly signal: AbortSignal;
  /**
   * The test file's virtual clock, which explore() moves while the redirection lasts. Null if the file is not
   * in virtual time, or does not hand its clock over.
   */
  readonly clock: ExploreClockHandover | null;
  /** How many connections the application has to the nodes. */
  connections: number;
  /** Routes the addresses to this deployment. With null, connections to them are refused. */
  use(handle: Deployment | null): void;
  end(): Promise<void>;
}

/**
 * Lets explore() take over the addresses and the clock of the setup entry's deployments.
 * @internal
 */
export interface ExplorationHost {
  /** The options of explore() that fit the file's first deployment of this kind; null if it has none. */
  optionsOf(kind: TopologyKind): object | null;
  /**
   * Lets an explore() call send the application's connections to its own nodes. If an earlier call is still
   * doing so, this waits until that redirection has ended.
   */
  redirect(kind: TopologyKind, withClock: boolean): Promise<ExploreRedirect>;
}

/** It has a host while it is running for the current test file. @internal */
export const setupEntry: { explorationHost: ExplorationHost | null } = { explorationHost: null };
