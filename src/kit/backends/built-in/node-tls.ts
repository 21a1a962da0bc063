/** The TLS settings of one node's client port. They follow its directives, as in applyTlsCfg of config.c. */
import type { TLSSocket } from 'node:tls';
import type { TlsIdentity } from '../../../server/io/certificate.js';
import {
  reloadTlsOnConfigSet,
  type TlsSettings,
  usableTlsSettingsOf,
} from '../../../server/io/tls-settings.js';
import type { Timer } from '../../../server/time/clock.js';
import type { NodeProcess } from '../../../server/virtual-network/node-process.js';

export class NodeTls implements TlsSettings {
  server: TlsSettings['server'];
  readonly #identity: TlsIdentity;
  #current: TlsSettings;
  /** The generated certificate with this node's names. It is used unless the directives name a file. */
  #issued: string;
  #hasFile = false;
  #reload: Timer | null = null;

  /** @param first the settings from the start options. */
  constructor(first: TlsSettings, identity: TlsIdentity) {
    this.#identity = identity;
    this.#current = first;
    this.server = first.server;
    this.#issued = typeof first.server.cert === 'string' ? first.server.cert : identity.cert;
  }

  get client(): TlsSettings['client'] {
    return this.#current.client;
  }

  isWelcome(socket: TLSSocket): boolean {
    return this.#current.isWelcome(socket);
  }

  certify(cert: string): void {
    this.#issued = cert;
    if (!this.#hasFile && cert !== this.server.cert) this.server = { ...this.server, cert };
  }

  /** Loads the TLS settings when the node starts, and cancels their automatic reload when it stops. */
  onStateChanged(process: NodeProcess): void {
    this.#reload?.cancel();
    if (!process.isRunning) return;
    this.#load(process);
    reloadTlsOnConfigSet(process.node.config, () => this.#load(process));
  }

  /**
   * Loads the TLS settings from the node's directives.
   * @returns false if the directives are unusable. The log says why, and the former settings stay.
   */
  #load(process: NodeProcess): boolean {
    const { node, network } = process;
    const { values } = node.config;
    const intervalMs = 1000 * values['tls-auto-reload-interval'];
    this.#reload?.cancel();
    if (intervalMs > 0) this.#reload = network.clock.scheduleAfter(intervalMs, () => this.#load(process));
    const settings = usableTlsSettingsOf(values, this.#identity, (problem) => node.log('warning', problem));
    if (settings === null) return false;
    this.#current = settings;
    this.#hasFile = values['tls-cert-file'] !== '';
    this.server = settings.server;
    this.certify(this.#issued);
    return true;
  }
}
