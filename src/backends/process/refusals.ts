/** Refusals that depend on the state of real servers. Those that depend only on the call are declared in protocol/methods. */
import { RedisTestClusterError } from '../../base/error.js';

export function unsupported(call: string, remedy: string): RedisTestClusterError {
  return new RedisTestClusterError('UNSUPPORTED', `${call}: not supported on real servers. ${remedy}`);
}
