/** A server in a container, started and killed by shell commands in it. */

import { basename, join } from 'node:path';
import { killScript, signalScript, startScript } from '../../../shell/container-scripts.js';
import type { ServerDisk } from '../process/server-disk.js';
import { CONFIG_FILE, PID_FILE, type RunnerEvents, type ServerRunner } from '../process/server-runner.js';
import { LogFile } from './log-file.js';

/** Where the container sees the cluster's directory. */
export const MOUNT_PATH = '/mnt/redis-test-cluster';
const LOG_FILE = 'server.log';

export class ContainerServer implements ServerRunner {
  readonly replyTimeoutMs = 10_000;
  readonly startLimitMs = 10_000;
  readonly hasSlowSignals = true;
  readonly disk: ServerDisk;
  /** The path of the disk inside the container. */
  readonly #folder: string;
  readonly #run: (script: string) => Promise<string>;
  readonly #occupyPort: () => () => void;
  readonly #log: LogFile;
  #leavePort: (() => void) | null = null;

  /**
   * @param run runs a shell script in the container.
   * @param occupyPort marks the server's port as in use, until the function that it returns is called.
   */
  constructor(disk: ServerDisk, run: (script: string) => Promise<string>, occupyPort: () => () => void) {
    this.disk = disk;
    this.#folder = `${MOUNT_PATH}/${basename(disk.path)}`;
    this.#run = run;
    this.#occupyPort = occupyPort;
    this.#log = new LogFile(join(disk.path, LOG_FILE));
  }

  async start(configuration: string, { onLine }: RunnerEvents, flags: readonly string[]): Promise<void> {
    this.#leavePort = this.#occupyPort();
    this.disk.save(CONFIG_FILE, `${configuration}pidfile ${PID_FILE}\nlogfile ${LOG_FILE}\n`);
    this.#log.follow(onLine);
    await this.#run(startScript(this.#folder, CONFIG_FILE, flags));
  }

  async signal(signal: string): Promise<void> {
    await this.#run(signalScript(signal, `${this.#folder}/${PID_FILE}`));
  }

  async end(): Promise<void> {
    // The server may have exited already. Its port has to be free when it is started again.
    await this.#run(killScript(`${this.#folder}/${PID_FILE}`)).catch(() => undefined);
    this.#leavePort?.();
    this.#leavePort = null;
    this.#log.stop();
  }
}
