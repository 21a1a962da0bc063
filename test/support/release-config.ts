import type { RedisVersion } from '../../src/server/releases/releases.js';

/** The directives without enable-debug-command on Redis 6.2, which lacks it and always allows DEBUG. */
export function configFor<Value>(
  version: RedisVersion,
  config: Readonly<Record<string, Value>>,
): Record<string, Value> {
  return Object.fromEntries(
    Object.entries(config).filter(([name]) => version !== '6.2' || name !== 'enable-debug-command'),
  );
}
