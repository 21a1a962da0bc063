/** The types of the module that `redis-test-cluster drill --script` loads. */

import type { RemoteDrillResult } from './remote-deployment.js';
import type { RemoteNode } from './remote-node.js';

/** The argument of a drill script's `setup()`. */
export interface DrillScriptContext {
  /** The free port that the application has got as `PORT`. */
  readonly port: number;
}

/**
 * The exports of a script for `redis-test-cluster drill --script`. `State` is what its `setup()` returns.
 * @example
 * export const check: DrillScript<Redis>['check'] = async (redis) => assert.equal(await redis.llen('jobs'), 0);
 */
export interface DrillScript<State = undefined> {
  /** Logs in or connects, at each start of the application. It is tried each second until it succeeds, and may take 30 s. */
  readonly setup?: (context: DrillScriptContext) => State | Promise<State>;
  /**
   * Makes one call. It fails by throwing, or by resolving to an HTTP response with a failed status.
   * @param n differs in each call, also across starts and runs.
   */
  readonly default: (state: State, n: number) => unknown;
  /**
   * Asserts on the data after the application has recovered. If it throws, the verdict is `CHECK FAILED`. It may take 60 s.
   * It does not follow `late-start`, in which the drill itself ends the application.
   */
  readonly check?: (state: State, result: RemoteDrillResult) => unknown;
  /** Further outages, which run when `--outage` names them. The nodes must be able to recover when the function ends. */
  readonly outages?: Readonly<Record<string, (node: RemoteNode) => unknown>>;
}
