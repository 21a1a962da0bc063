/** Keeps Playwright from reusing a web server that was started outside of the run, and so uses the real Redis. */
import type { Socket } from 'node:net';
import { isAddressFree } from '../../interception/addresses/own-servers.js';
import { packageJsonSettingText } from '../../interception/guard/unlisted.js';
import { addressInOptions } from '../../interception/routing/connect.js';
import { joinRouter } from '../../interception/routing/router.js';
import { type Address, formatAddress } from '../../kit/routing-rules/hosts.js';
import { isLookingForWebServer, mayBePlaywrightRunner } from '../../runners/playwright.js';
import type { Journal } from './journal.js';
import type { Redirects } from './redirects.js';

export function refuseReusedWebServers(redirects: Redirects, journal: Journal): void {
  if (!mayBePlaywrightRunner()) return;
  // Only the lookup of a hostname has Playwright's search on its stack. The next connection is that of the search.
  let isSearching = false;
  const refuse = (address: Address): void => {
    const place = formatAddress(address);
    journal.append({
      kind: 'notice',
      text: `Playwright's webServer at ${place} was started outside of this run, so the tests could change the data of its real Redis. Stop that server, or give the tests another port. If it may be reused, add ${packageJsonSettingText({ passThrough: [place] })} to package.json.`,
    });
    process.exit(1);
  };
  joinRouter({
    rulesFor() {
      isSearching ||= isLookingForWebServer();
      return [];
    },
    onRealConnection(socket: Socket, options) {
      const address = addressInOptions(options);
      const isOfSearch = isSearching;
      isSearching = false;
      if (!isOfSearch) return;
      const { book } = redirects.redirector;
      // A process of the run may only have checked that the port is free.
      if (book.isMeantAsReal(address) && book.own.stateOf(address) !== 'closed') return;
      if (address.host !== 'localhost') socket.prependOnceListener('connect', () => refuse(address));
      // Playwright tries IPv4 and IPv6 in turn, so this connection need not be the one that succeeds.
      else if (!isAddressFree(address)) refuse(address);
    },
  });
}
