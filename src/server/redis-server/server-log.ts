/** The server's log, written synchronously to a file or standard output (serverLogRaw in server.c). */

import { appendFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { redactText } from '../../base/secrets.js';
import { strerror } from '../io/strerror.js';
import { withUmask } from '../io/umask.js';
import type { LogLevel } from '../node/node-host.js';
import { type ByteString, fromByteString } from '../resp/byte-string.js';
import { type LogFormat, logLine } from './log-line.js';
import { type ProcessEnvironment, realProcessEnvironment } from './process-environment.js';
import type { SystemLog } from './system-log.js';

const LEVELS: readonly string[] = ['debug', 'verbose', 'notice', 'warning', 'nothing'];
const MAX_MESSAGE = 1024;

export class ServerLog {
  level = 'notice';
  format: LogFormat = { 'log-format': 'legacy', 'log-timestamp-format': 'legacy' };
  /** The directive logfile; '' for standard output. */
  file: ByteString = '';
  /** The base directory for a relative logfile. */
  directory: ByteString = '.';
  isReplica = false;
  isSentinel = false;
  /**
   * During start-up, log lines have the role letter C, as a child process's do. A Sentinel's always have X.
   */
  isStarting = true;
  /** The syslog output; null unless syslog-enabled is set. */
  system: SystemLog | null = null;
  readonly environment: ProcessEnvironment;

  constructor(environment = realProcessEnvironment()) {
    this.environment = environment;
  }

  /** Why the log file cannot be written; null if it can. */
  get problem(): string | null {
    try {
      if (this.file !== '') this.#append('');
      return null;
    } catch (error) {
      return strerror(error);
    }
  }

  get #path(): string {
    return resolve(fromByteString(this.directory), fromByteString(this.file));
  }

  #append(text: string): void {
    withUmask(this.environment.umask, () => appendFileSync(this.#path, text, 'latin1'));
  }

  write(level: LogLevel, text: string): void {
    if (LEVELS.indexOf(level) < LEVELS.indexOf(this.level)) return;
    const role = this.isSentinel ? 'X' : this.isStarting ? 'C' : this.isReplica ? 'S' : 'M';
    const line = redactText(text.slice(0, MAX_MESSAGE));
    this.system?.write(level, line);
    const { pid, nowMs } = this.environment;
    this.writeRaw(`${logLine({ pid, role, at: new Date(nowMs()), level, message: line }, this.format)}\n`);
  }

  /** Logs from a signal handler, at any level and with a Unix timestamp, as Redis does. */
  writeFromHandler(text: string): void {
    const { pid, nowMs } = this.environment;
    this.writeRaw(`${pid}:signal-handler (${Math.floor(nowMs() / 1000)}) ${text}\n`);
  }

  /** Writes text without a prefix, whatever the log level. */
  writeRaw(text: string): void {
    try {
      if (this.file === '') this.environment.print(text);
      else this.#append(text);
    } catch {
      // Like Redis, continue without a log if it cannot be written.
    }
  }
}
