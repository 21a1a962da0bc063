/** The timeout of a wait, which has three names. */
import { throwInvalidArgument } from './arguments.js';
import { type Duration, toMilliseconds } from './duration.js';

/** Options of every wait. */
export interface LimitOptions {
  /**
   * How long to wait: virtual time for waitFor() and runUntil() (default `'120s'`), real time for other waits
   * (default `'5s'`). Above 32 nodes, `'ok'` and `'converged'` get a longer default while news is spreading.
   * @example
   * await cluster.waitFor('ok', { timeout: '30s' });
   */
  readonly timeout?: Duration;
  /** Alias of `timeout`. */
  readonly limit?: Duration;
  /** Alias of `timeout`. */
  readonly timeoutMs?: Duration;
}

/** @returns milliseconds; undefined when the options do not say. @throws RedisTestClusterError INVALID_ARGUMENT */
export function timeoutOptionMs(call: string, options: LimitOptions): number | undefined {
  const given = (['timeout', 'limit', 'timeoutMs'] as const).filter((name) => options[name] !== undefined);
  const [name] = given;
  if (name === undefined) return undefined;
  if (given.length > 1) throwInvalidArgument(call, `${given.join(' and ')} are aliases; give only one`);
  return toMilliseconds(options[name] as Duration, name);
}
