/** What differs between running a server as a process of this machine and running it in a container. */
import type { ServerDisk } from './server-disk.js';

export const CONFIG_FILE = 'server.conf';
export const PID_FILE = 'server.pid';

export interface RunnerEvents {
  /** Called for each line of the server's log. */
  onLine(line: string): void;
  /** Called when the server exits without a call of end(). */
  onExit(): void;
}

export interface ServerRunner {
  readonly disk: ServerDisk;
  /** Real time after which a server that does not reply counts as frozen. */
  readonly replyTimeoutMs: number;
  /** Real time within which a started server has to reply for the first time. */
  readonly startLimitMs: number;
  /** Whether a signal takes effect only when the promise of signal() resolves, instead of at once. */
  readonly hasSlowSignals?: boolean;
  /** Whether the server's process exists, if that is known. */
  readonly isAlive?: boolean;
  /**
   * Starts the process, which accepts commands some time later. Rejects if it cannot.
   * @param flags plain words that follow the configuration file on its command line.
   */
  start(configuration: string, events: RunnerEvents, flags: readonly string[]): Promise<void>;
  /** Called when the server has replied for the first time. */
  onServing?(): void;
  /** Why the server will never reply; null if it still may. */
  problem?(): string | null;
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void | Promise<void>;
  /** Kills the server, and resolves when it is gone. */
  end(): Promise<void>;
}
