/**
 * A port that always leads to the current primary, like the primary endpoint of a managed service. It refuses connections
 * whenever the primary's own port does. A connection stays with the node that accepted it.
 */

import { type AddressInfo, createServer, type Server } from 'node:net';
import { startRealTimer } from '../../../runtime/natives.js';
import { bindPort } from '../../../server/io/bind-port.js';
import { onListening } from '../../../server/io/listening.js';
import { type NodePorts, REOPEN_DELAY_MS } from '../../../server/io/node-ports.js';
import { giveBackPort } from '../../../server/io/port-range.js';

export class PrimaryEndpoint {
  readonly port: number;
  readonly #ip: string;
  readonly #server: Server;
  readonly #primary: () => NodePorts;
  #isOpening = false;
  #isClosed = false;

  /** @param wanted the port to use; null for a free one. */
  static async open(host: string, wanted: number | null, primary: () => NodePorts): Promise<PrimaryEndpoint> {
    const server = createServer({ noDelay: true }, (socket) => primary().adopt(socket)).unref();
    await bindPort(host, wanted, (port) => onListening(server, { host, port }));
    return new PrimaryEndpoint(server, primary);
  }

  private constructor(server: Server, primary: () => NodePorts) {
    ({ address: this.#ip, port: this.port } = server.address() as AddressInfo);
    this.#server = server;
    this.#primary = primary;
    this.follow();
  }

  /** Opens or closes the port like that of the primary. Call it when another node or address may have become the primary's. */
  readonly follow = (): void => {
    if (this.#isOpening) return;
    const ports = this.#primary();
    ports.onAdmissionChanged = this.follow;
    const isWanted = !this.#isClosed && (ports.admitsClients || !ports.hasSockets);
    if (isWanted === this.#server.listening) return;
    // The nodes own the open connections and close them.
    if (isWanted) void this.#listen();
    else this.#server.close();
  };

  close(): Promise<void> {
    this.#isClosed = true;
    this.follow();
    return giveBackPort(this.port);
  }

  async #listen(): Promise<void> {
    this.#isOpening = true;
    try {
      await onListening(this.#server.removeAllListeners('error'), { host: this.#ip, port: this.port });
    } catch {
      await new Promise<void>((resolve) => startRealTimer(REOPEN_DELAY_MS, resolve));
    }
    this.#isOpening = false;
    this.follow();
  }
}
