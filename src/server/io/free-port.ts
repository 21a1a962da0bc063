/**
 * Wraps the package get-port. Test runners give each test file a sandbox, which get-port's 15 s timer would
 * keep in memory. So this file is loaded outside the sandboxes.
 */
import getPort, { type Options } from 'get-port';

export function findFreePort(options: Options): Promise<number> {
  return getPort(options);
}
