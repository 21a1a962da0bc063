/** Finds a real server, such as the developer's own Redis, at a redirected address of this machine. */

import { type Address, UNIX_SOCKET_PREFIX } from '../../kit/routing-rules/hosts.js';
import { type AddressBook, PASS_THROUGH } from './address-book.js';
import { heldPorts, isAddressFree } from './own-servers.js';
import { REDIS_PORT, SENTINEL_PORT } from './urls.js';

/**
 * Returns the first redirected local address at which something listens. The nodes, the suite's own servers
 * and the addresses in `passThrough` do not count. No server sees a connection.
 */
export function realServerAt(book: AddressBook): Address | undefined {
  const usual = [REDIS_PORT, SENTINEL_PORT].map((port) => ({ host: 'localhost', port }));
  const placed = Object.keys(book.data.places).map((key) => {
    const colon = key.lastIndexOf(':');
    return { host: key.slice(0, colon).replace(/^\*$/, 'localhost'), port: Number(key.slice(colon + 1)) };
  });
  return [...usual, ...placed, ...book.named].find((address) => {
    if (!isLocal(address) || heldPorts.has(address.port) || book.listOf(address) === PASS_THROUGH)
      return false;
    book.own.lookAt(address);
    if ((book.own.stateOf(address) ?? 'closed') !== 'closed') return false;
    // The check is repeated, because on macOS and Windows the same check in another process holds the port
    // for a moment.
    return !isAddressFree(address) && !isAddressFree(address);
  });
}

function isLocal({ host }: Address): boolean {
  return host === 'localhost' || host.startsWith(UNIX_SOCKET_PREFIX) || /^127(\.\d+){3}$/.test(host);
}
