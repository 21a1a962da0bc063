/** The nodes listen at 127.0.0.1, but clients may resolve localhost to ::1, where another server can have the same port. */
import { RedisTestClusterError } from '../../base/error.js';
import { isPortInUse } from '../../runtime/internals/sockets.js';
import type { Kit } from '../components/kit.js';

/**
 * The IPv6 addresses to check for another server. Only Linux refuses to bind ::1 beside a server at `::`,
 * which is where Docker publishes ports.
 */
const ADDRESSES = process.platform === 'linux' ? ['::1'] : ['::1', '::'];

/** @throws RedisTestClusterError PORT_IN_USE */
export function assertLocalhostIsFree({ members, topology }: Kit): void {
  for (const { port } of [topology.endpoint ?? [], members].flat()) {
    const taken = ADDRESSES.find((address) => isPortInUse(address, port, { ipv6Only: true }));
    if (taken !== undefined)
      throw new RedisTestClusterError(
        'PORT_IN_USE',
        `[${taken}]:${port} is already in use, so a client of localhost:${port} could reach another server. Stop that server, or omit the option port to get free ports. If no client uses localhost, set host: '127.0.0.1'.`,
      );
  }
}
