/** startSentinel(). Its implementation is loaded by the first call. */

import type { OptionsInput } from '../../api/types/options-input.js';
import { withCallSiteAsync } from '../../base/call-site.js';
import { callingFile } from '../../runners/calling-file.js';
import { assertSocketsCanWork } from '../../server/io/fake-timers.js';
import type { SentinelGroup } from '../topologies/sentinel/sentinel-group.js';
import type { SentinelOptions } from './launch-sentinel.js';

/**
 * Starts a primary, its replicas (default 2) and Redis Sentinels (default 3) in this process, on real ports, with a clock
 * that you can move. Your timers stay real. The Sentinels already know each other and every replica.
 * Call `stop()` when you are done, or use `await using`. It does not keep the process alive.
 *
 * @throws RedisTestClusterError INVALID_ARGUMENT, PORT_IN_USE, START_FAILED; FAKED_TIMERS when process.nextTick is faked.
 * @example
 * await using group = await startSentinel({ replicas: 2, sentinels: 3 });
 * const redis = new Redis({ name: group.name, sentinels: group.sentinels });
 */
export function startSentinel(options: OptionsInput<SentinelOptions> = {}): Promise<SentinelGroup> {
  const call = 'startSentinel()';
  return withCallSiteAsync(call, startSentinel, async () => {
    assertSocketsCanWork(call);
    const file = callingFile();
    return await (await import('./launch-sentinel.js')).launchSentinel(
      call,
      options as SentinelOptions,
      file,
    );
  });
}
