/** Warns of connections to Redis that were made before the redirects were installed. */
import { hostnameOf, openSockets } from '../../runtime/internals/sockets.js';
import { USE_RUN_ADVICE, warnOnce } from '../../runtime/warn-once.js';
import type { AddressBook } from '../addresses/address-book.js';
import { canonicalHost, formatAddress } from '../routing/hosts.js';

/**
 * Warns of sockets that are already connected to a real Redis. Connecting sockets are checked on 'connect'.
 */
export function warnOfOpenSockets(book: AddressBook): void {
  for (const socket of openSockets()) {
    const check = (): void => {
      const { remoteAddress, remotePort: port } = socket;
      if (socket.writableEnded || remoteAddress === undefined || port === undefined) return;
      const addresses = [hostnameOf(socket) ?? remoteAddress, remoteAddress].map((host) => ({
        host: canonicalHost(host),
        port,
      }));
      const address = addresses.find((one) => book.placeOf(one) !== undefined);
      if (address !== undefined)
        warnOnce(
          `A client connected to the real server at ${formatAddress(address)} before the setup entry was loaded, and its commands still go there. Load the entry before every other setup file. ${USE_RUN_ADVICE}`,
        );
    };
    if (socket.connecting) socket.once('connect', check);
    else check();
  }
}
