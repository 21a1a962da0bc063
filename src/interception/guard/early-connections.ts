/** Ends the connections to Redis that were made before the redirects were installed. */
import type { Socket } from 'node:net';
import { type Address, canonicalHost, formatAddress } from '../../kit/routing-rules/hosts.js';
import { hostnameOf, openSockets } from '../../runtime/internals/sockets.js';
import { warnOnce } from '../../runtime/warn-once.js';
import type { AddressBook } from '../addresses/address-book.js';

/**
 * Closes the sockets that are connected to a redirected address, so that their clients reconnect to the
 * nodes. Connecting sockets are checked before their first write.
 * @param watch gets each other socket of a client, whose protocol is not known yet.
 */
export function closeEarlyConnections(
  book: AddressBook,
  watch: (socket: Socket, address: Address) => void,
): void {
  for (const socket of openSockets()) {
    const check = (): void => {
      const addresses = remoteAddressesOf(socket);
      const redirected = addresses.find((one) => book.placeOf(one) !== undefined);
      if (redirected !== undefined) {
        socket.destroy();
        warnOnce(
          `A connection to the real server at ${formatAddress(redirected)} was closed, because it is older than the setup entry. Its client reaches the nodes when it reconnects, but its earlier commands went to that server. Load the entry before every other setup file. If the real server is meant, list the address in the option passThrough.`,
        );
      } else if (addresses[0] !== undefined && !addresses.some((one) => book.isMeantAsReal(one)))
        watch(socket, addresses[0]);
    };
    if (socket.connecting) socket.prependOnceListener('connect', check);
    else check();
  }
}

/** The address that a client's TCP socket was given, and the one that it has reached. Empty for any other socket. */
export function remoteAddressesOf(socket: Socket): Address[] {
  const { remoteAddress, remotePort: port } = socket;
  if (remoteAddress === undefined || port === undefined || Reflect.get(socket, 'server')) return [];
  return [hostnameOf(socket) ?? remoteAddress, remoteAddress].map((host) => ({
    host: canonicalHost(host),
    port,
  }));
}
