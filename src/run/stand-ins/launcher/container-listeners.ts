/**
 * The ports of a server in an emulated container. They bind no host port, and are handed the connections that
 * arrive at the published ports.
 */
import type { Socket } from 'node:net';
import type { ConfigValues } from '../../../server/config/config.js';
import { ClientListener } from '../../../server/io/client-listener.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import type { TlsSettings } from '../../../server/io/tls-settings.js';
import { ListenError, type Listeners } from '../../../server/redis-server/listeners.js';
import type { NodeProcess } from '../../../server/virtual-network/node-process.js';

export class ContainerListeners implements Listeners {
  readonly #clockController: ClockController;
  readonly #process: NodeProcess;
  readonly #tls: TlsSettings;
  readonly #refusal: () => string | null;
  readonly #open = new Map<number, ClientListener>();
  /** All listeners, including those whose port has been closed, because they may still have clients. */
  readonly #all: ClientListener[] = [];

  /** @param refusal returns the error reply for a new client, or null to accept the client. */
  constructor(
    clockController: ClockController,
    process: NodeProcess,
    tls: TlsSettings,
    refusal: () => string | null,
  ) {
    this.#clockController = clockController;
    this.#process = process;
    this.#tls = tls;
    this.#refusal = refusal;
  }

  get isOpen(): boolean {
    return this.#open.size > 0;
  }

  at(port: number): ClientListener | undefined {
    return this.#open.get(port);
  }

  /**
   * Hands a socket to the listener at a container port. If there is none, it is closed, as by Docker's proxy.
   */
  adopt(port: number, socket: Socket): void {
    const listener = this.at(port);
    if (listener === undefined) socket.destroy();
    else listener.adopt(socket);
  }

  open(values: ConfigValues): Promise<void> {
    const ports = [values.port, values['tls-port']];
    for (const port of this.#open.keys()) if (!ports.includes(port)) this.#open.delete(port);
    for (const port of ports.filter((one) => one !== 0 && !this.#open.has(one))) {
      const listener = new ClientListener(this.#clockController, this.#refusal);
      listener.openWithoutPort(port === values.port ? null : this.#tls);
      this.#open.set(port, listener);
      this.#all.push(listener);
    }
    return this.isOpen
      ? Promise.resolve()
      : Promise.reject(new ListenError('Configured to not listen anywhere, exiting.'));
  }

  async change(values: ConfigValues): Promise<void> {
    await this.open(values);
    this.serve();
  }

  serve(): void {
    for (const listener of this.#open.values()) listener.process = this.#process;
  }

  refuse(): void {
    this.#open.clear();
  }

  async close(): Promise<void> {
    this.refuse();
    await Promise.all(this.#all.splice(0).map((listener) => listener.close()));
  }
}
