import { needsLookup } from './hosts.js';
import type { RoutingRule } from './rule.js';

/** Returns a rule that makes the addresses of `mapAddresses` unreachable for clients, as behind a NAT. */
export function natRule(isMapped: (host: string, port: number) => boolean): RoutingRule {
  return {
    route(host, port) {
      // Loopback addresses stay reachable, because the user may run a proxy there.
      if (host === 'localhost' || !isMapped(host, port)) return undefined;
      if (needsLookup(host)) return { error: 'ENOTFOUND' };
      const why = 'mapAddresses announces this address, and nothing is there';
      return host.startsWith('127.') ? undefined : { address: host, route: 'swallowed', why };
    },
  };
}
