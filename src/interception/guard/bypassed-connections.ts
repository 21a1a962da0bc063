/**
 * Keeps connections away from real Redis servers when a mocking library that was loaded earlier restores the
 * original socket functions, and so removes the redirects.
 */
import type { Socket } from 'node:net';
import { canonicalHost, formatAddress } from '../../kit/routing-rules/hosts.js';
import { errnoOf, socketOf } from '../../runtime/internals/tcp-handles.js';
import type { Patches } from '../../runtime/patches.js';
import { USE_RUN_ADVICE, warnOnce } from '../../runtime/warn-once.js';
import type { AddressBook } from '../addresses/address-book.js';
import { reinstallRouter } from '../routing/router.js';

/**
 * Refuses connections to redirected addresses that have bypassed the router.
 * @returns the set to which the router must add each socket that it lets through.
 */
export function refuseBypassedConnections(
  patches: Patches,
  bookOf: () => AddressBook | undefined,
): WeakSet<Socket> {
  const routed = new WeakSet<Socket>();
  const created = new WeakSet<Socket>();
  // The Socket constructor calls on('end'), which is the last chance to reinstall the patch of connect().
  patches.intercept('net.Socket.prototype.on', (real, self, args) => {
    if (args[0] === 'end') {
      if (!(self as Socket).connecting) created.add(self as Socket);
      reinstallRouter(false);
      patches.renew();
    }
    return real.apply(self, args);
  });
  for (const method of ['connect', 'connect6'] as const)
    patches.intercept(`tcp_wrap.TCP.prototype.${method}`, (real, self, args) => {
      const socket = socketOf(self as object);
      const book = routed.has(socket) ? undefined : bookOf();
      const address = book && { host: book.nameOf(canonicalHost(String(args[1]))), port: Number(args[2]) };
      if (address === undefined || book?.placeOf(address) === undefined) return real.apply(self, args);
      // This connection has bypassed our patch of Socket.connect(), so reinstall the patch. If the socket is
      // newer than the patch, a library must have removed the patch. An older socket may just have begun to
      // connect before it was installed.
      reinstallRouter(created.has(socket));
      warnOnce(
        `A connection to ${formatAddress(address)} was refused, because it began before the setup entry was loaded, or because a library had removed the redirects from net.Socket. Load the entry before every other setup file. ${USE_RUN_ADVICE} If the real server is meant, list the address in the option passThrough.`,
      );
      return errnoOf('ECONNREFUSED');
    });
  return routed;
}
