/** How long a wait may take: one option for all of them, under the names that it has had. */
import { invalid, type OptionNames } from './arguments.js';
import { type Duration, toMilliseconds } from './duration.js';

export interface LimitOptions {
  /**
   * After which it gives up: of virtual time where the wait moves it (waitFor, runUntil; default `'120s'`), else of real
   * time (default `'5s'`).
   * @example
   * await cluster.waitFor('ok', { timeout: '30s' });
   */
  readonly timeout?: Duration;
  /** Another name for `timeout`. */
  readonly limit?: Duration;
  /** Another name for `timeout`. */
  readonly timeoutMs?: Duration;
}

export const LIMIT_OPTIONS: OptionNames<LimitOptions> = { timeout: true, limit: true, timeoutMs: true };

/** @returns milliseconds; undefined when the options do not say. @throws RedisTestClusterError INVALID_ARGUMENT */
export function limitOf(call: string, options: LimitOptions): number | undefined {
  const given = (['timeout', 'limit', 'timeoutMs'] as const).filter((name) => options[name] !== undefined);
  const [name] = given;
  if (name === undefined) return undefined;
  if (given.length > 1) invalid(call, `${given.join(' and ')} are names for the same: give one of them`);
  return toMilliseconds(options[name] as Duration, name);
}
