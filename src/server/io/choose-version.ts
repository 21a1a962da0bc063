/** Chooses the release that a built-in node imitates. */
import { warnOnce } from '../../runtime/warn-once.js';
import { readVersion, resolveVersion, versionFallbackNotice } from '../releases/read-version.js';
import type { RedisVersion } from '../releases/releases.js';

/** Resolves the user's version, and warns once if an older release is imitated instead. */
export function chooseVersion(input: unknown): RedisVersion | undefined {
  const version = resolveVersion(input);
  if (version !== undefined && readVersion(input) === undefined)
    warnOnce(versionFallbackNotice(`The version '${String(input).trim()}'`, version));
  return version;
}
