/** Which port a new node gets if the option `port` is set. */

/**
 * Numbers the nodes from the port `first` on. Ports in use by other nodes, such as Sentinels, are skipped.
 */
export function nextPort(first: number, index: number, taken: readonly { readonly port: number }[]): number {
  let port = first + index;
  while (taken.some((ports) => ports.port === port)) port++;
  return port;
}
