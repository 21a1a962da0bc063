/** How long hooks, fixtures and the setup entry may wait for clients to reconnect. */
import { hookTimeoutMs } from '../runners/runners.js';

/**
 * The longest wait for clients to reconnect. The longest default backoff is that of ioredis 6, with 5.2 s.
 */
const LONGEST_WAIT_MS = 5500;
/**
 * The share of a hook's timeout that the wait for clients may take. The rest is for the reset itself. Of the
 * usual 5 s, this covers the 3.3 s that valkey-glide can take to subscribe again.
 */
const SHARE_OF_TIMEOUT = 0.7;

/**
 * Returns how long to wait for clients to reconnect.
 * @param timeoutMs the runner's timeout for the hook or test that waits. 0 means none.
 */
export function clientWaitMs(timeoutMs: number = hookTimeoutMs()): number {
  return timeoutMs > 0 ? Math.min(LONGEST_WAIT_MS, Math.ceil(SHARE_OF_TIMEOUT * timeoutMs)) : LONGEST_WAIT_MS;
}
