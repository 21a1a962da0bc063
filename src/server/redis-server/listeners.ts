/** The ports of a server: TCP on every address of `bind`, a unix socket, and the cluster bus (initListeners of server.c). */
import { chmodSync, linkSync, renameSync, unlinkSync } from 'node:fs';
import type { Socket } from 'node:net';
import { BUS_PORT_OFFSET } from '../cluster/constants.js';
import type { ConfigValues } from '../config/config.js';
import { ClientListener } from '../io/client-listener.js';
import type { ClockController } from '../io/clock-controller.js';
import type { TcpConnector } from '../io/outside-connector.js';
import { strerror } from '../io/strerror.js';
import type { TlsSettings } from '../io/tls-settings.js';
import { withUmask } from '../io/umask.js';
import { perRelease, until } from '../releases/since.js';
import { type ByteString, fromByteString } from '../resp/byte-string.js';
import type { NodeProcess } from '../virtual-network/node-process.js';
import type { ServerLog } from './server-log.js';
import { resolveBindWildcard } from './wildcard.js';

const labelOfTcp = perRelease('tcp', [until('7.2'), 'TCP']);

/** The address family is unavailable on this machine, but other addresses may work. */
export const UNSUPPORTED_FAMILY_CODES: readonly string[] = ['EAFNOSUPPORT', 'EPROTONOSUPPORT', 'ENOPROTOOPT'];

const DENIED =
  "-DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default user. In this mode connections are only accepted from the loopback interface. If you want to connect from external computers to Redis you may adopt one of the following solutions: 1) Just disable protected mode sending the command 'CONFIG SET protected-mode no' from the loopback interface by connecting to Redis from the same host the server is running, however MAKE SURE Redis is not publicly accessible from internet if you do so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just disable the protected mode by editing the Redis configuration file, and setting the protected mode option to 'no', and then restarting the server. 3) If you started the server manually just for testing, restart it with the '--protected-mode no' option. 4) Set up an authentication password for the default user. NOTE: You only need to do one of the above things in order for the server to start accepting connections from the outside.\r\n";

const denied = perRelease(DENIED, [until('7.2'), DENIED.replace('Set up an', 'Setup a an')]);

/** The server cannot listen. The message is for the log. */
export class ListenError extends Error {}

export type Listeners = Pick<ServerListeners, 'isOpen' | 'open' | 'change' | 'serve' | 'refuse' | 'close'>;

export class ServerListeners {
  readonly #clockController: ClockController;
  readonly #connector: TcpConnector;
  readonly #log: ServerLog;
  readonly #process: NodeProcess;
  readonly #tls: TlsSettings | null;
  /** The client listeners by address and port, or by socket path. */
  readonly #clients = new Map<string, ClientListener>();
  /** Closed listeners whose clients may remain connected. */
  #former: ClientListener[] = [];
  #bus: { readonly host: string; readonly port: number }[] = [];

  constructor(
    clockController: ClockController,
    connector: TcpConnector,
    log: ServerLog,
    process: NodeProcess,
    tls: TlsSettings | null,
  ) {
    this.#clockController = clockController;
    this.#tls = tls;
    this.#connector = connector;
    this.#log = log;
    this.#process = process;
  }

  get isOpen(): boolean {
    return this.#clients.size > 0;
  }

  /** Binds all ports. Clients are served only after serve(). @throws ListenError */
  async open(values: ConfigValues): Promise<void> {
    await this.#openAll(values);
    if (this.#clients.size === 0) throw new ListenError('Configured to not listen anywhere, exiting.');
    if (values['cluster-enabled']) await this.#openBus(values);
  }

  /**
   * Applies CONFIG SET port, tls-port and bind. Connected clients and unchanged listeners stay.
   * @throws ListenError if some could not be bound.
   */
  async change(values: ConfigValues): Promise<void> {
    const wanted = new Set(
      [values.port, values['tls-port']].flatMap((port) => values.bind.map((word) => placeOf(word, port))),
    );
    wanted.add(values.unixsocket);
    for (const [place, listener] of this.#clients) {
      if (wanted.has(place)) continue;
      listener.refuse();
      this.#former.push(listener);
      this.#clients.delete(place);
    }
    await this.#openAll(values);
    this.serve();
  }

  async #openAll(values: ConfigValues): Promise<void> {
    const { port, 'tls-port': tlsPort, unixsocket } = values;
    if (port !== 0) {
      const label = labelOfTcp(this.#process.options.version);
      await this.#openClients(values, port, label, null);
    }
    if (tlsPort !== 0) await this.#openClients(values, tlsPort, 'tls', this.#tls);
    if (unixsocket !== '') await this.#openUnixSocket(unixsocket, values.unixsocketperm);
  }

  /** Starts passing the ports' connections to the node. */
  serve(): void {
    for (const listener of this.#clients.values()) listener.process = this.#process;
    for (const { host, port } of this.#bus) this.#connector.attach(host, port, this.#process);
  }

  /** Closes the client ports before the server exits (closeListeningSockets in server.c). */
  refuse(): void {
    for (const listener of this.#clients.values()) listener.refuse();
  }

  async close(): Promise<void> {
    const { unixsocket } = this.#values ?? { unixsocket: '' };
    const clients = [...this.#clients.values(), ...this.#former];
    const bus = this.#bus;
    this.#clients.clear();
    this.#former = [];
    this.#bus = [];
    await Promise.all([
      ...clients.map((listener) => listener.close()),
      ...bus.map(({ host, port }) => this.#connector.closeBus(host, port)),
    ]);
    if (unixsocket !== '') removeSocket(fromByteString(unixsocket));
  }

  get #values(): ConfigValues | null {
    return this.#process.isRunning ? this.#process.node.config.values : null;
  }

  async #openClients(
    values: ConfigValues,
    port: number,
    label: string,
    tls: TlsSettings | null,
  ): Promise<void> {
    await this.#onEach(values, port, label, async (host) => {
      const place = placeOf(host, port);
      if (this.#clients.has(place)) return;
      const listener = this.#newListener();
      const backlog = values['tcp-backlog'];
      await listener.listenOn({ host, port, backlog, ipv6Only: host.includes(':') }, tls);
      this.#clients.set(place, listener);
    });
  }

  #newListener(): ClientListener {
    return new ClientListener(this.#clockController, (socket) => this.#refusalOf(socket));
  }

  async #openBus(values: ConfigValues): Promise<void> {
    const port = busPortOf(values);
    await this.#onEach(values, port, 'cluster', async (host) => {
      await this.#connector.listen(host, port, values['tls-cluster'], host.includes(':'));
      this.#bus.push({ host, port });
    });
  }

  async #openUnixSocket(name: ByteString, mode: number): Promise<void> {
    if (this.#clients.has(name)) return;
    const path = fromByteString(name);
    removeSocket(path);
    const listener = this.#newListener();
    try {
      await withUmask(this.#log.environment.umask, () => listener.listenOn({ path }));
    } catch (error) {
      this.#log.write('warning', `Failed opening Unix socket: bind: ${strerror(error)}`);
      throw new ListenError('Failed listening on port 0 (unix), aborting.', { cause: error });
    }
    if (mode !== 0) chmodSync(path, mode);
    this.#clients.set(name, listener);
  }

  /** Listens on every address of `bind`. Those with a leading '-' may be unavailable. */
  async #onEach(
    { bind }: ConfigValues,
    port: number,
    label: string,
    listen: (host: string) => Promise<void>,
  ): Promise<void> {
    for (const address of bind) {
      const isOptional = address.startsWith('-');
      const host = hostOf(address);
      try {
        await listen(host);
      } catch (error) {
        const code = (error as NodeJS.ErrnoException).code ?? '';
        this.#log.write(
          'warning',
          `Warning: Could not create server TCP listening socket ${address.replace(/^-/, '')}:${port}: bind: ${strerror(error)}`,
        );
        if ((isOptional && code === 'EADDRNOTAVAIL') || UNSUPPORTED_FAMILY_CODES.includes(code)) continue;
        throw new ListenError(`Failed listening on port ${port} (${label}), aborting.`, { cause: error });
      }
    }
  }

  /** protected-mode: while the default user needs no password, only clients of this machine are served. */
  #refusalOf(socket: Socket): string | null {
    const { remoteAddress = '' } = socket;
    const isLocal = remoteAddress === '' || /^(::ffff:)?127\.|^::1$/.test(remoteAddress);
    return isLocal ? null : protectedModeError(this.#process);
  }
}

/** @returns the error of protected mode, or null if the client is served. */
export function protectedModeError(process: NodeProcess): string | null {
  if (!process.isRunning) return null;
  const { acl, config, stats, version } = process.node;
  if (!config.values['protected-mode'] || !acl.defaultUser.noPassword) return null;
  stats.rejectedConnections++;
  return denied(version);
}

/** A killed process leaves the file of its Unix socket behind, whereas Node.js removes it when the listener closes. */
export function closeKeepingSocketFile(path: string, close: () => void): void {
  const spare = `${path}.tmp-${process.pid}`;
  try {
    linkSync(path, spare);
  } catch {
    // The socket file does not exist.
    close();
    return;
  }
  close();
  try {
    renameSync(spare, path);
  } catch {
    // Its folder has been removed meanwhile.
  }
  removeSocket(spare);
}

export function busPortOf(values: ConfigValues): number {
  if (values['cluster-port'] !== 0) return values['cluster-port'];
  return (values['tls-cluster'] ? values['tls-port'] : values.port) + BUS_PORT_OFFSET;
}

/** @param word an address from `bind`. */
function hostOf(word: string): string {
  return resolveBindWildcard(word.replace(/^-/, ''));
}

function placeOf(word: string, port: number): string {
  return `${hostOf(word)} ${port}`;
}

function removeSocket(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // The socket file does not exist.
  }
}
