import type { Place } from '../../../api/types/pushes.js';
import { portForClient, preferredEndpoint } from '../../../server/cluster/describe/endpoint.js';
import { fromByteString } from '../../../server/resp/byte-string.js';
import type { BackendNode } from '../../backends/backend.js';

/**
 * Returns the address by which clients know a node, after mapAddresses() and announce(). A plain
 * `{ host, port }` that is not a node is returned unchanged.
 */
export function clientAddressOf(
  place: Place & { readonly id?: string; readonly backendNode?: BackendNode },
): Place {
  const { id = '', backendNode } = place;
  const announced = backendNode?.advertisedAddresses ?? null;
  const node = backendNode?.isRunning === true ? backendNode.builtIn?.node : undefined;
  const mapped = announced?.(id);
  const fallback = mapped == null ? place : { host: fromByteString(mapped.host), port: mapped.port };
  if (node?.cluster == null) return fallback;
  const { myself } = node.cluster.state;
  const audience = { version: node.version, tls: backendNode?.ports.isSecure === true, announced };
  return {
    host: fromByteString(preferredEndpoint(node.config.values, myself, audience)) || fallback.host,
    port: portForClient(node.config.values, myself, audience),
  };
}
