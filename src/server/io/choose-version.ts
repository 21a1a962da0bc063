import { warnOnce } from '../../runtime/warn-once.js';
import { readVersion, servedByNotice, servingVersion } from '../releases/read-version.js';
import type { RedisVersion } from '../releases/releases.js';

/** The release for a built-in node that is about to start. It says once if the user has named a newer one. */
export function chooseVersion(input: unknown): RedisVersion | undefined {
  const version = servingVersion(input);
  if (version !== undefined && readVersion(input) === undefined)
    warnOnce(servedByNotice(`The version '${String(input).trim()}'`, version));
  return version;
}
