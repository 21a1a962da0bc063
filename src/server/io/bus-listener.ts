/** The bus port of one node: accepts links from other nodes and opens links to them, from the same address. */

import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { BusTcpLink, type BusTcpOptions, connectBusLink } from './bus-tcp-link.js';
import { createTlsServer } from './tls-server.js';

export class BusListener {
  readonly #server: Server;
  readonly #options: BusTcpOptions;
  readonly #links = new Set<BusTcpLink>();
  readonly #address: AddressInfo;

  private constructor(server: Server, options: BusTcpOptions) {
    this.#server = server;
    this.#options = options;
    this.#address = server.address() as AddressInfo;
    server.on(options.tls === undefined ? 'connection' : 'secureConnection', (socket: Socket) =>
      this.#onConnection(socket),
    );
    // A failed TLS handshake is ignored, because the peer tries again.
    server.on('tlsClientError', () => {});
    // A failed accept, as with too many open files, is ignored. The peer tries again, as it does with Redis.
    server.on('error', () => {});
    server.unref();
  }

  /**
   * Listens on `ip` ('0.0.0.0' or '::' for all addresses).
   * @param port 0 for any free port.
   * @param ipv6Only whether '::' excludes IPv4.
   * @throws the system's error when the port cannot be listened on.
   */
  static listen(ip: string, port: number, options: BusTcpOptions, ipv6Only = false): Promise<BusListener> {
    const server = options.tls === undefined ? createServer({ noDelay: true }) : createTlsServer(options.tls);
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen({ host: ip, port, ipv6Only }, () => {
        server.off('error', reject);
        resolve(new BusListener(server, options));
      });
    });
  }

  get ip(): string {
    return this.#address.address;
  }

  get port(): number {
    return this.#address.port;
  }

  /**
   * Opens a link to another node's bus port; see connectBusLink. Null after close.
   * @param source the local address; '' for the listening address.
   */
  connect(ip: string, busPort: number, source = ''): BusTcpLink | null {
    if (!this.#server.listening) return null;
    const link = connectBusLink(ip, busPort, source || this.ip, this.#options);
    if (link !== null) this.#track(link);
    return link;
  }

  /** Stops listening and closes every link, without calling the handlers. Resolves when the port is free again. */
  close(): Promise<void> {
    this.closeLinks();
    return new Promise((resolve) => {
      // The callback gets an error if the server is already closed, which is fine.
      this.#server.close(() => resolve());
    });
  }

  closeLinks(): void {
    for (const link of this.#links) link.close();
  }

  #onConnection(socket: Socket): void {
    this.#track(new BusTcpLink(socket, this.#options, null, ''));
  }

  #track(link: BusTcpLink): void {
    this.#links.add(link);
    link.whenGone(() => this.#links.delete(link));
  }
}
