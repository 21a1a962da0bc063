/** Recognises the addresses of Redis services that clients reach over HTTP. They are never redirected. */

// URL is imported because the global one may be jsdom's, whose older releases lack canParse().
import { URL } from 'node:url';
import { type Address, isSameAddress } from '../routing/hosts.js';
import type { Variables } from './environment.js';

/** The variables from which the clients of Upstash and Vercel KV take their URL. */
const VARIABLES = ['UPSTASH_REDIS_REST_URL', 'KV_REST_API_URL'];
const USUAL_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };

/** Returns the name of the variable whose URL has this host and port, if there is one. */
export function findRestUrlVariable(
  environments: readonly Variables[],
  address: Address,
): string | undefined {
  return VARIABLES.find((name) => environments.some((variables) => leadsTo(variables[name], address)));
}

function leadsTo(url: string | undefined, address: Address): boolean {
  if (url === undefined || !URL.canParse(url)) return false;
  const { protocol, hostname, port } = new URL(url);
  const usualPort = USUAL_PORTS[protocol];
  return (
    usualPort !== undefined && isSameAddress({ host: hostname, port: Number(port || usualPort) }, address)
  );
}
