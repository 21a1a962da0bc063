/** What real servers cannot do, and what to do instead. */
import { RedisTestClusterError } from '../../base/error.js';
import { OURS } from './engine.js';

/** @returns the refusal of what only nodes of our own can do. @param instead what to do there. */
export function unsupported(call: string, instead: string): RedisTestClusterError {
  return new RedisTestClusterError(
    'UNSUPPORTED',
    `${call}: a real server cannot do that; ${instead}. Skip the test with test.skipIf(!cluster.hasVirtualTime), or start it with engine: '${OURS}'`,
  );
}
