/** What differs between a server that is a process of this machine, one in a container, and one that somebody else runs. */

import type { Place } from './place.js';
import type { ServerCommands } from './server-commands.js';
import type { ServerDisk } from './server-disk.js';

export const CONFIG_FILE = 'server.conf';
export const PID_FILE = 'server.pid';

/** What one server is started with. */
export interface ServerPlan {
  readonly disk: ServerDisk;
  readonly place: Place;
  readonly bus: Place;
  /** The text of its configuration file for the next start. */
  configuration(): string;
}

export interface RunnerEvents {
  /** It logged that. */
  onLine(line: string): void;
  /** It ended, and nobody here had asked for that. */
  onEnd(): void;
}

export interface ServerRunner {
  /** Where the test kit reaches it. */
  readonly place: Place;
  /** Where its bus port is, for the proxy before it; null: servers reach each other by themselves. */
  readonly bus: Place | null;
  /** Real time after which a server that does not reply counts as frozen. */
  readonly patienceMs: number;
  /** Real time in which it has to reply for the first time. */
  readonly startLimitMs: number;
  /** What it knows of its cluster before it is asked, as nodes.conf has it. */
  identity(): Uint8Array;
  /**
   * Begins to start it; it serves some time later.
   * @param loadingMs how long it is to load its data, at least.
   * @throws Error when it cannot be started.
   */
  start(events: RunnerEvents, loadingMs: number): Promise<void>;
  /** Called when it has replied for the first time. */
  onServing?(): void;
  /** Whether its process is known to exist. Otherwise a server that cannot be reached counts as stopped. */
  isAlive?(): boolean;
  /** In words, why it will never serve; null: it may. */
  problem(): string | null;
  /** As SIGSTOP and SIGCONT. */
  pause(): void | Promise<void>;
  resume(): void | Promise<void>;
  /** Asks a server to end that is no process of ours; absent: end() does that. */
  shutDown?(commands: ServerCommands): Promise<void>;
  /** Resolves when it is gone. */
  end(): Promise<void>;
}
