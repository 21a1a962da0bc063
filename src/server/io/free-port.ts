/** get-port keeps a timer for 15 s, and with it the sandbox of a finished test file. So the package loads this file outside of those. */
import getPort, { type Options } from 'get-port';

export function findFreePort(options: Options): Promise<number> {
  return getPort(options);
}
