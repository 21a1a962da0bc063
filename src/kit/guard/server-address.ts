/**
 * The program that the wrapper script of redis-server calls with the server's name and arguments. It stops
 * redirecting the addresses at which that server will listen.
 */
import { vacatePort } from '../addresses/own-servers.js';
import { listenersOf } from '../processes/server-starts.js';
import { presentRules } from '../routing/router.js';
import { Boundary } from './boundary.js';

const own = presentRules().find((rule) => rule instanceof Boundary)?.book.own;
for (const address of listenersOf(process.argv.slice(2), process.cwd()) ?? []) {
  vacatePort(address.port);
  if (own?.expect(address, 'likely')) own.opened(address);
}
