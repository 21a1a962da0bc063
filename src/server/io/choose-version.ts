/** Chooses the release that a built-in node imitates. */
import { warnOnce } from '../../runtime/warn-once.js';
import { readVersion, servedByNotice, servingVersion } from '../releases/read-version.js';
import type { RedisVersion } from '../releases/releases.js';

/** Resolves the user's version, and warns once if an older release is imitated instead. */
export function chooseVersion(input: unknown): RedisVersion | undefined {
  const version = servingVersion(input);
  if (version !== undefined && readVersion(input) === undefined)
    warnOnce(servedByNotice(`The version '${String(input).trim()}'`, version));
  return version;
}
