/** Recognises the addresses of Redis services that clients reach over HTTP. They are never redirected. */

// URL is imported because the global one may be jsdom's, whose older releases lack canParse().
import { URL } from 'node:url';
import { type Address, isSameAddress } from '../../kit/routing-rules/hosts.js';
import type { Variables } from './environment.js';

/** Matches the variables from which the clients of Upstash and Vercel KV take their URL, with any prefix. */
const VARIABLE = /(REDIS_REST|KV_REST_API)_URL/i;
/** Matches the host of a Redis database of Upstash. Those of its other products do not end in a number. */
const UPSTASH_HOST = /-\d+\.upstash\.io$/;
const USUAL_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };

/** Says why an address is that of such a service, as a phrase for a message, or returns undefined. */
export function describeRestService(
  environments: readonly Variables[],
  address: Address,
): string | undefined {
  for (const variables of environments)
    for (const name of Object.keys(variables))
      if (VARIABLE.test(name) && leadsTo(variables[name], address)) return `the address in ${name}`;
  return address.port === USUAL_PORTS['https:'] && UPSTASH_HOST.test(address.host)
    ? 'a database of Upstash'
    : undefined;
}

function leadsTo(url: string | undefined, address: Address): boolean {
  if (url === undefined || !URL.canParse(url)) return false;
  const { protocol, hostname, port } = new URL(url);
  const usualPort = USUAL_PORTS[protocol];
  return (
    usualPort !== undefined && isSameAddress({ host: hostname, port: Number(port || usualPort) }, address)
  );
}
