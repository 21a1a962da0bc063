/**
 * Wraps get-port, whose 15 s timer would keep a finished test file's sandbox in memory. So this file is loaded outside the
 * sandboxes.
 */
import getPort, { type Options } from 'get-port';

export function findFreePort(options: Options): Promise<number> {
  return getPort(options);
}
