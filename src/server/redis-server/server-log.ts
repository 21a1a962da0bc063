/** The log of a server: a file or standard output, each line written before the server goes on (serverLogRaw of server.c). */

import { appendFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { redactText } from '../../base/secrets.js';
import { systemWords } from '../io/system-words.js';
import { withUmask } from '../io/umask.js';
import type { LogLevel } from '../node/ports.js';
import { type ByteString, fromByteString } from '../resp/byte-string.js';
import { type LogFormat, logLine } from './log-line.js';
import type { SystemLog } from './system-log.js';
import { ownTerminal, type Terminal } from './terminal.js';

const LEVELS: readonly string[] = ['debug', 'verbose', 'notice', 'warning', 'nothing'];
const MAX_MESSAGE = 1024;

export class ServerLog {
  /** The directive loglevel. */
  level = 'notice';
  format: LogFormat = { 'log-format': 'legacy', 'log-timestamp-format': 'legacy' };
  /** The directive logfile; '' = standard output. */
  file: ByteString = '';
  /** Where relative names begin. */
  directory: ByteString = '.';
  isReplica = false;
  isSentinel = false;
  /** During start-up, lines carry the role letter of a child. */
  isStarting = true;
  /** The directive syslog-enabled. */
  system: SystemLog | null = null;
  readonly terminal: Terminal;

  constructor(terminal = ownTerminal()) {
    this.terminal = terminal;
  }

  /** Why nothing can be written to the file; null = it can. */
  get problem(): string | null {
    try {
      if (this.file !== '') this.#append('');
      return null;
    } catch (error) {
      return systemWords(error);
    }
  }

  get #path(): string {
    return resolve(fromByteString(this.directory), fromByteString(this.file));
  }

  #append(text: string): void {
    withUmask(this.terminal.umask, () => appendFileSync(this.#path, text, 'latin1'));
  }

  write(level: LogLevel, text: string): void {
    if (LEVELS.indexOf(level) < LEVELS.indexOf(this.level)) return;
    const role = this.isSentinel ? 'X' : this.isStarting ? 'C' : this.isReplica ? 'S' : 'M';
    const line = redactText(text.slice(0, MAX_MESSAGE));
    this.system?.write(level, line);
    const { pid, nowMs } = this.terminal;
    this.writeRaw(`${logLine({ pid, role, at: new Date(nowMs()), level, message: line }, this.format)}\n`);
  }

  /** Logs from a signal handler, at any level and with a Unix timestamp, as Redis does. */
  writeFromHandler(text: string): void {
    const { pid, nowMs } = this.terminal;
    this.writeRaw(`${pid}:signal-handler (${Math.floor(nowMs() / 1000)}) ${text}\n`);
  }

  /** As it is, at whatever level. */
  writeRaw(text: string): void {
    try {
      if (this.file === '') this.terminal.print(text);
      else this.#append(text);
    } catch {
      // Like Redis, continue without a log if it cannot be written.
    }
  }
}
