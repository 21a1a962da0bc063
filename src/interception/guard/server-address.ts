/**
 * The program that the wrapper script of redis-server calls with the server's name and arguments. It stops
 * redirecting the addresses at which that server will listen.
 */
import { releaseHeldPort } from '../addresses/own-servers.js';
import { listenAddressesOf } from '../processes/server-starts.js';
import { currentRoutingRules } from '../routing/router.js';
import { Redirector } from './redirector.js';

const own = currentRoutingRules().find((rule) => rule instanceof Redirector)?.book.own;
for (const address of listenAddressesOf(process.argv.slice(2), process.cwd()) ?? []) {
  releaseHeldPort(address.port);
  if (own?.expect(address, 'likely')) own.opened(address);
}
