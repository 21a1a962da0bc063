/** A port that always leads to the current primary, like the primary endpoint of a managed service. */

import { createServer } from 'node:net';
import { bindPort } from '../../../server/io/bind-port.js';
import { onListening } from '../../../server/io/listening.js';
import type { NodePorts } from '../../../server/io/node-ports.js';
import { giveBackPort } from '../../../server/io/port-range.js';
import type { Lifecycle } from '../../testkit/lifecycle/lifecycle.js';

/**
 * Opens the primary endpoint, and returns its port. A connection stays with the node that accepted it.
 * @param wanted the port to use; null for a free one.
 */
export async function openPrimaryEndpoint(
  host: string,
  wanted: number | null,
  primary: () => NodePorts,
  lifecycle: Lifecycle,
): Promise<number> {
  const server = createServer({ noDelay: true }, (socket) => primary().adopt(socket)).unref();
  const port = await bindPort(host, wanted, async (choice) => {
    await onListening(server, { host, port: choice });
    return choice;
  });
  lifecycle.onStop(() => {
    // The nodes own the open connections and close them.
    server.close();
    return giveBackPort(port);
  });
  return port;
}
