/** Under `drill`, refuses a thread's connections to other machines, and tells the launcher of them. */

import type { Socket } from 'node:net';
import { type AddressBook, PASS_THROUGH } from '../../interception/addresses/address-book.js';
import { addressInOptions } from '../../interception/routing/connect.js';
import { joinRouter } from '../../interception/routing/router.js';
import { needsLookup } from '../../kit/routing-rules/hosts.js';
import { errnoOf, socketOf } from '../../runtime/internals/tcp-handles.js';
import type { Patches } from '../../runtime/patches.js';
import type { Journal } from './journal.js';
import {
  isListed,
  isNodePackageManager,
  isOtherMachine,
  type MachineRules,
  plainIpOf,
} from './other-machines.js';

/**
 * The router sees only the name, which can resolve to this machine or to another. So the decision waits until Node.js
 * connects to an IP address. By then, a redirected connection has the address of its node.
 * @param program the name of this thread's process.
 */
export function stayOnMachine(
  patches: Patches,
  journal: Journal,
  { allowed, blocked }: MachineRules,
  program: string,
  book: AddressBook,
): void {
  const hosts = new WeakMap<Socket, string>();
  joinRouter({
    isLast: true,
    rulesFor: () => [],
    onRealConnection: (socket, options) => void hosts.set(socket, addressInOptions(options).host),
    onTlsAround(socket, secure) {
      const host = hosts.get(socket);
      if (host !== undefined) hosts.set(secure, host);
    },
  });
  for (const method of ['connect', 'connect6'] as const)
    patches.intercept(`tcp_wrap.TCP.prototype.${method}`, (real, self, args) => {
      const [ip, port] = [plainIpOf(String(args[1])), Number(args[2])];
      if (!isOtherMachine(ip, port)) return real.apply(self, args);
      const given = hosts.get(socketOf(self as object)) ?? ip;
      const host = needsLookup(given) ? given : ip;
      const contact = { host, ip, port, pid: process.pid, program };
      const isExempt = isNodePackageManager(program) || book.listOf(contact) === PASS_THROUGH;
      if (!isExempt && isListed(blocked, contact)) return errnoOf('ECONNREFUSED');
      const isRefused = !isExempt && !isListed(allowed, contact);
      journal.appendOnce({ kind: 'other-machine', contact, isRefused });
      return isRefused ? errnoOf('ECONNREFUSED') : real.apply(self, args);
    });
}
