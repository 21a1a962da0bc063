/** A port that always leads to the current primary, like the primary endpoint of a managed service. */

import { createServer } from 'node:net';
import { onListening } from '../../io/listening.js';
import type { NodePorts } from '../../io/node-ports.js';
import { bindPort } from '../../io/node-ports.js';
import { giveBackPort } from '../../io/port-range.js';

export interface PrimaryEndpoint {
  readonly port: number;
  close(): Promise<void>;
}

/** A connection stays with the node that accepted it. @param wanted null: a free port. */
export async function openPrimaryEndpoint(
  host: string,
  wanted: number | null,
  primary: () => NodePorts,
): Promise<PrimaryEndpoint> {
  const server = createServer({ noDelay: true }, (socket) => primary().adopt(socket)).unref();
  const port = await bindPort(host, wanted, async (choice) => {
    await onListening(server, { host, port: choice });
    return choice;
  });
  return {
    port,
    close: () => {
      // The nodes own the open connections and close them.
      server.close();
      return giveBackPort(port);
    },
  };
}
