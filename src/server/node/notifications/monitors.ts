/** The clients that sent MONITOR, and the lines they get (replicationFeedMonitors of replication.c). https://redis.io/docs/latest/commands/monitor/ */

import type { KnownCommand } from '../../commands/known-command.js';
import type { MonitorApi } from '../../commands/push-apis.js';
import type { Session } from '../../commands/session.js';
import { quoteArgument } from '../../config/quote-argument.js';
import type { RedisVersion } from '../../releases/releases.js';
import type { ByteString } from '../../resp/byte-string.js';
import { withoutSecrets } from '../statistics/secrets.js';

export interface MonitorHost {
  readonly version: RedisVersion;
  isLoading(): boolean;
  nowMs(): number;
  /** `ip:port` of our master. */
  masterAddress(): string;
  print(session: Session, line: ByteString): void;
}

export class Monitors implements MonitorApi {
  readonly #host: MonitorHost;
  readonly #sessions = new Set<Session>();

  constructor(host: MonitorHost) {
    this.#host = host;
  }

  get isEmpty(): boolean {
    return this.#sessions.size === 0;
  }

  add(session: Session): void {
    session.isMonitor = true;
    this.#sessions.add(session);
  }

  remove(session: Session): void {
    if (this.#sessions.delete(session)) session.isMonitor = false;
  }

  /** Shows a command that has run, unless it has the flag `admin` or `skip_monitor`. */
  feed(session: Session, command: KnownCommand, argv: readonly ByteString[]): void {
    if (command.flags.has('skip_monitor') || command.flags.has('admin')) return;
    this.show(session, withoutSecrets(command, argv));
  }

  show(session: Session, argv: readonly ByteString[]): void {
    const host = this.#host;
    if (host.isLoading()) return;
    const address = this.#addressOf(session);
    const line = `+${timeOf(host.nowMs())} [${session.dbIndex} ${address}] ${argv.map((arg) => quoteArgument(arg, host.version)).join(' ')}\r\n`;
    for (const monitor of this.#sessions) host.print(monitor, line);
  }

  #addressOf(session: Session): string {
    if (session.kind === 'master-link') return this.#host.masterAddress();
    return session.kind === 'script' ? 'lua' : addressOf(session);
  }
}

/** Unix seconds with six decimal places. */
function timeOf(nowMs: number): string {
  const microseconds = String(Math.floor((nowMs % 1000) * 1000)).padStart(6, '0');
  return `${Math.floor(nowMs / 1000)}.${microseconds}`;
}

/** A unix socket is named by its path. */
function addressOf({ address }: Session): string {
  return address.startsWith('/') ? `unix:${address.replace(/:0$/, '')}` : address;
}
