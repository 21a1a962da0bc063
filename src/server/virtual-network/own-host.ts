/** Loopback and `bind` addresses for a node that has its own machine. */

export const LOOPBACK_IP = '127.0.0.1';
const EVERY_IPV4 = ['*', '0.0.0.0'];

/**
 * Whether a connection to this host stays on the machine that makes it. Of 127.0.0.0/8, only 127.0.x.x
 * counts, because the simulated IP addresses of nodes come from the rest.
 */
export function isLoopback(host: string): boolean {
  return /^(localhost\.?|(::ffff:)?127\.0\.\d+\.\d+|0\.0\.0\.0|::1?)$/i.test(host);
}

/** Whether the host has every address of a `bind` directive. A leading dash makes an address optional. */
export function canBind(bind: readonly string[], ownIp: string): boolean {
  return bind.every((word) => word.startsWith('-') || isLoopback(word) || [ownIp, '*', '::*'].includes(word));
}

/** Whether a `bind` directive lets other hosts connect. */
export function isBoundTo(bind: readonly string[], ownIp: string): boolean {
  return bind.some((word) => [ownIp, ...EVERY_IPV4].includes(word.replace(/^-/, '')));
}
