/** The certificates of a server, read anew by CONFIG SET tls-* (applyTlsCfg of config.c) and by Valkey's tls-auto-reload-interval. */
import type { TLSSocket } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import type { Config, ConfigValues } from '../config/config.js';
import { reloadTlsOnConfigSet, type TlsSettings, usableTlsSettingsOf } from '../io/tls-settings.js';
import type { ServerLog } from './server-log.js';

const UNUSED: TlsSettings = { server: {}, client: {}, isWelcome: () => false };
/** Caps tls-auto-reload-interval at a day, because it can exceed the range of Node.js timers. */
const LONGEST_INTERVAL_S = 86_400;

export class ServerTls implements TlsSettings {
  readonly #log: ServerLog;
  #current = UNUSED;
  #reloads: NodeJS.Timeout | undefined;

  constructor(log: ServerLog) {
    this.#log = log;
  }

  get server(): TlsSettings['server'] {
    return this.#current.server;
  }

  get client(): TlsSettings['client'] {
    return this.#current.client;
  }

  isWelcome(socket: TLSSocket): boolean {
    return this.#current.isWelcome(socket);
  }

  /** Loads the TLS settings. @returns false if they are unusable; it logs why and keeps the old ones. */
  load(values: ConfigValues): boolean {
    if (values['tls-port'] === 0 && !values['tls-replication'] && !values['tls-cluster']) return true;
    const settings = usableTlsSettingsOf(values, null, (problem) => this.#log.write('warning', problem));
    this.#current = settings ?? this.#current;
    return settings !== null;
  }

  /** @param config the configuration of the node that has just started. */
  follow(config: Config): void {
    this.#planReloads(config.values);
    reloadTlsOnConfigSet(config, () => {
      if (!this.load(config.values)) return false;
      this.#planReloads(config.values);
      return true;
    });
  }

  #planReloads(values: ConfigValues): void {
    clearInterval(this.#reloads);
    const seconds = Math.min(values['tls-auto-reload-interval'], LONGEST_INTERVAL_S);
    if (!(seconds > 0)) return;
    this.#reloads = setInterval(() => {
      const before = this.server;
      if (this.load(values) && !isDeepStrictEqual(before, this.server))
        this.#log.write('notice', 'TLS materials reloaded successfully');
    }, seconds * 1000).unref();
  }
}
