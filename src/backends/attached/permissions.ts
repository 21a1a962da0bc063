/** Checks the option `allow` of attachCluster(). */
import { didYouMean, show } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { AttachPermission } from '../../protocol/capabilities.js';

const ALL: readonly AttachPermission[] = [
  'flush',
  'expire',
  'failover',
  'move',
  'members',
  'config',
  'kill',
  'unclassified',
];

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function permissionsOf(allow: unknown): ReadonlySet<AttachPermission> {
  if (!Array.isArray(allow))
    return fail(`allow must be an array such as ['flush', 'failover'], got ${show(allow)}`);
  for (const word of allow)
    if (!ALL.includes(word))
      fail(
        `unknown permission ${show(word)} in allow. Valid permissions: ${ALL.join(', ')}${didYouMean(String(word), ALL)}`,
      );
  return new Set(allow as AttachPermission[]);
}

function fail(message: string): never {
  throw new RedisTestClusterError('INVALID_ARGUMENT', `attachCluster(): ${message}`);
}
