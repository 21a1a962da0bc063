import { isName } from './hosts.js';
import type { Rule } from './rule.js';

/** Clients are given the addresses of `mapAddresses`, but cannot reach them. */
export function behindNat(isMapped: (host: string, port: number) => boolean): Rule {
  return {
    route(host, port) {
      // On loopback the user may run a proxy of their own.
      if (host === 'localhost' || !isMapped(host, port)) return undefined;
      if (isName(host)) return { error: 'ENOTFOUND' };
      const why = 'mapAddresses announces this address, and nothing is there';
      return host.startsWith('127.') ? undefined : { address: host, route: 'swallowed', why };
    },
  };
}
