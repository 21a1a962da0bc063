/** The connections that a service opens to the name of another one, as after REPLICAOF or for MIGRATE. */
import type { OutsideConnector } from '../../../server/virtual-network/node-process.js';

/** @param nodes by the addresses of their services. */
export function serviceConnector(
  outside: OutsideConnector,
  nodes: ReadonlyMap<string, { readonly host: string; readonly port: number }>,
): OutsideConnector {
  // The published ports are those of this machine, not of the container.
  const nodeAt = (host: string, port: number) =>
    host === 'localhost' ? undefined : nodes.get(`${host}:${port}`);
  return {
    carriesInnerBus: outside.carriesInnerBus,
    connectBus: (...args) => outside.connectBus(...args),
    connectStream(from, host, port, handlers) {
      const node = nodeAt(host, port);
      // Within a group the link is in memory, where faults apply to it.
      if (node !== undefined && from.network.isOwn(node.host, node.port))
        return from.connectStream(node.host, node.port, handlers);
      return outside.connectStream(from, node?.host ?? host, node?.port ?? port, handlers);
    },
    connectBlocking(from, host, port, timeoutMs) {
      const node = nodeAt(host, port);
      return outside.connectBlocking(from, node?.host ?? host, node?.port ?? port, timeoutMs);
    },
    dropStreamsOf: (process) => outside.dropStreamsOf?.(process),
    dropBusLinksOf: (process) => outside.dropBusLinksOf?.(process),
  };
}
