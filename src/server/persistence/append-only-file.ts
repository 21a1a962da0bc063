/**
 * The AOF being written: appending, fsync policies, and switching it on and off (aof.c).
 * https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
 */

import type { ByteString } from '../resp/byte-string.js';
import { addPiece, lengthOfPieces, piecesToBytes } from '../resp/pieces.js';
import { encodeRequest, requestPieces } from '../resp/request-encoder.js';
import { wholeSeconds } from '../time/seconds.js';
import { type AofFiles, systemErrorText } from './aof-files.js';
import type { BackgroundChild } from './child.js';
import type { PersistenceHost } from './persistence-host.js';

/** `wait-rewrite`: the AOF was switched on, and its first base is being written. */
export type AofState = 'off' | 'on' | 'wait-rewrite';

const NOTHING_SELECTED = -1;
/** The minimum seconds between two logged write errors. */
const ERROR_LOG_PERIOD_S = 30;
/** The most seconds that a write is postponed for a slow fsync. */
const LONGEST_POSTPONE_S = 2;

export class AppendOnlyFile {
  readonly #host: PersistenceHost;
  readonly #files: AofFiles;
  readonly #child: BackgroundChild;
  state: AofState = 'off';
  /** The error of the last write; null if it succeeded. */
  writeFailure: string | null = null;
  /** The error of the last background fsync; null if it succeeded. */
  syncFailure: string | null = null;
  /** The size of the whole AOF, and that of the incremental file being written. */
  currentSize = 0;
  incrementSize = 0;
  /** currentSize after the last rewrite, or the size of the base file after a load. */
  baseSize = 0;
  /** The INFO field aof_delayed_fsync. */
  delayedSyncs = 0;
  /** The name of the incremental file being written, within the AOF directory. */
  #file: string | null = null;
  #buffer: ByteString[] = [];
  #selectedDb = NOTHING_SELECTED;
  #syncedSize = 0;
  #lastSyncS: number;
  #syncsPending = 0;
  /** Since when writes have waited for a slow fsync, in seconds; 0 if they are not waiting. */
  #postponedSinceS = 0;
  #lastErrorLogS = 0;
  #lastTimestampS = 0;
  /** The replication offset at the last fsync, and the one reported to others. */
  #syncedOffset = 0;
  #announcedOffset = -1;

  constructor(host: PersistenceHost, files: AofFiles, child: BackgroundChild) {
    this.#host = host;
    this.#files = files;
    this.#child = child;
    this.#lastSyncS = this.#nowS;
  }

  get bufferLength(): number {
    return lengthOfPieces(this.#buffer);
  }

  get pendingSyncs(): number {
    return this.#syncsPending;
  }

  /** The replication offset up to which the file is durable; -1 if not yet known, null without an AOF. */
  get fsyncedOffset(): number | null {
    return this.state === 'off' ? null : this.#announcedOffset;
  }

  /** Buffers an executed command. `dbIndex` is -1 if it needs no database. */
  feed(dbIndex: number, argv: readonly ByteString[]): void {
    if (this.state === 'off') return;
    let bytes = '';
    const unixS = wholeSeconds(this.#host.clock.nowMs(), 0);
    if (this.#host.config['aof-timestamp-enabled'] && this.#lastTimestampS < unixS) {
      this.#lastTimestampS = unixS;
      bytes += timestampAnnotation(unixS);
    }
    if (dbIndex !== -1 && dbIndex !== this.#selectedDb) {
      bytes += encodeRequest(['SELECT', String(dbIndex)]);
      this.#selectedDb = dbIndex;
    }
    // A command from before the first rewrite is not needed, because the base file will have its effect.
    if (this.state !== 'on' && !this.#child.isRunning('aof')) return;
    addPiece(this.#buffer, bytes);
    requestPieces(argv, this.#buffer);
  }

  /**
   * Writes the buffer, and fsyncs according to appendfsync. Call it before replies are sent. With `force`, it does not
   * wait for a running fsync.
   */
  flush(force = false): void {
    if (this.state === 'off' || this.#file === null) return;
    const policy = this.#host.config.appendfsync;
    if (this.#buffer.length === 0) {
      if (this.#syncedSize === this.incrementSize || policy === 'no') return;
      if (policy === 'everysec' && (this.#nowS <= this.#lastSyncS || this.#syncsPending > 0)) return;
    } else if (policy === 'everysec' && !force && this.#postpones()) {
      return;
    } else if (!this.#write(this.#file)) {
      return;
    }
    this.#sync(this.#file, policy);
  }

  /** Retries a failed write. Call it once a second, before beforeSleep(). */
  retry(): void {
    if (this.writeFailure !== null) this.flush();
  }

  /** Advances `fsyncedOffset` to the last fsync, if the AOF is on. Call it after flush(). */
  publishOffset(): void {
    if (this.state === 'on' && this.#announcedOffset !== -1) this.#announcedOffset = this.#syncedOffset;
  }

  /** Opens the incremental file to append to, when the server starts. */
  open(file: string): void {
    this.state = 'on';
    this.#file = file;
    this.incrementSize = this.#host.storage.size(this.#files.pathOf(file)) ?? 0;
    this.#syncedSize = this.incrementSize;
    this.#announcedOffset = this.#syncedOffset;
  }

  /** Writes go to another file from now on: a rewrite begins. */
  switchTo(file: string): void {
    if (this.#file !== null) this.#syncInBackground(this.#file);
    this.#file = file;
    this.incrementSize = 0;
    this.#syncedSize = 0;
  }

  renamed(file: string): void {
    this.#file = file;
  }

  /** Makes feed() write a SELECT before the next command that needs a database. */
  forgetSelectedDb(): void {
    this.#selectedDb = NOTHING_SELECTED;
  }

  /**
   * Called when the first rewrite starts, after the AOF was switched on. `fsyncedOffset` stays 0 until that rewrite has
   * finished.
   */
  beginWaiting(): void {
    this.#syncedOffset = this.#host.streamOffset;
    this.#announcedOffset = 0;
  }

  /** Turns the AOF on, once its first rewrite is done. */
  finishWaiting(): void {
    this.state = 'on';
    this.#announcedOffset = this.#syncedOffset;
  }

  /** Discards the buffer after the first rewrite has failed. The next rewrite includes those writes. */
  dropBuffer(): void {
    this.#buffer = [];
  }

  /** Writes the buffer and fsyncs the file. A failure is logged. */
  flushAndSync(): void {
    this.flush(true);
    if (this.#file === null) return;
    try {
      this.#host.storage.sync(this.#files.pathOf(this.#file));
    } catch (error) {
      this.#host.log('warning', `Fail to fsync the AOF file: ${systemErrorText(error)}`);
    }
  }

  close(): void {
    this.flushAndSync();
    this.state = 'off';
    this.#file = null;
    this.#buffer = [];
    this.#selectedDb = NOTHING_SELECTED;
    this.incrementSize = 0;
    this.#syncedSize = 0;
    this.#announcedOffset = -1;
    this.#syncedOffset = 0;
  }

  /** Clears earlier failures, when the AOF is switched on again. */
  ignoreFailures(): void {
    this.#lastSyncS = this.#nowS;
    if (this.syncFailure !== null) {
      this.#host.log('warning', 'AOF reopen, just ignore the AOF fsync error in bio job');
      this.syncFailure = null;
    }
    if (this.writeFailure !== null) {
      this.#host.log('warning', 'AOF reopen, just ignore the last error.');
      this.writeFailure = null;
    }
  }

  get #nowS(): number {
    const { clock } = this.#host;
    return wholeSeconds(clock.nowMs(), clock.secondPhaseMs);
  }

  /**
   * Lets the next fsync run at once. Call it when the node's timestamps are shifted or restarted, which can move the start of
   * a second.
   */
  allowSync(): void {
    this.#lastSyncS = this.#nowS - 1;
  }

  /** Whether to postpone the write, because a running fsync would block it and with it the node. */
  #postpones(): boolean {
    if (this.#syncsPending === 0) return false;
    if (this.#postponedSinceS === 0) {
      this.#postponedSinceS = this.#nowS;
      return true;
    }
    if (this.#nowS - this.#postponedSinceS < LONGEST_POSTPONE_S) return true;
    this.delayedSyncs++;
    this.#host.log(
      'notice',
      'Asynchronous AOF fsync is taking too long (disk is busy?). Writing the AOF buffer without waiting for fsync to complete, this may slow down Redis.',
    );
    return false;
  }

  #write(file: string): boolean {
    const { storage } = this.#host;
    this.#postponedSinceS = 0;
    try {
      storage.append(this.#files.pathOf(file), piecesToBytes(this.#buffer));
    } catch (error) {
      this.#onWriteFailure(file, systemErrorText(error));
      return false;
    }
    if (this.writeFailure !== null) {
      this.#host.log('notice', 'AOF write error looks solved, Redis can write again.');
      this.writeFailure = null;
    }
    this.currentSize += this.bufferLength;
    this.incrementSize += this.bufferLength;
    this.#buffer = [];
    return true;
  }

  #onWriteFailure(file: string, words: string): void {
    const { storage, log, config } = this.#host;
    const mayLog = this.#nowS - this.#lastErrorLogS > ERROR_LOG_PERIOD_S;
    if (mayLog) {
      this.#lastErrorLogS = this.#nowS;
      log('warning', `Error writing to the AOF file: ${words}`);
    }
    try {
      // A partial write is truncated.
      const path = this.#files.pathOf(file);
      if ((storage.size(path) ?? 0) > this.incrementSize) storage.truncate(path, this.incrementSize);
    } catch (error) {
      if (mayLog) {
        log(
          'warning',
          `Could not remove short write from the append-only file.  Redis may refuse to load the AOF the next time it starts.  ftruncate: ${systemErrorText(error)}`,
        );
      }
    }
    if (config.appendfsync === 'always') {
      log('warning', "Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...");
      this.#host.exit(1);
    }
    this.writeFailure = words;
  }

  #sync(file: string, policy: 'always' | 'everysec' | 'no'): void {
    const { storage, config, log } = this.#host;
    if (config['no-appendfsync-on-rewrite'] && this.#child.running !== null) return;
    if (policy === 'always') {
      try {
        storage.sync(this.#files.pathOf(file));
      } catch (error) {
        log(
          'warning',
          `Can't persist AOF for fsync error when the AOF fsync policy is 'always': ${systemErrorText(error)}. Exiting...`,
        );
        this.#host.exit(1);
        return;
      }
      this.#syncedSize = this.incrementSize;
      this.#lastSyncS = this.#nowS;
      this.#syncedOffset = this.#host.streamOffset;
    } else if (policy === 'everysec' && this.#nowS > this.#lastSyncS) {
      if (this.#syncsPending === 0) {
        this.#syncInBackground(file);
        this.#syncedSize = this.incrementSize;
      }
      this.#lastSyncS = this.#nowS;
    }
  }

  #syncInBackground(file: string): void {
    const { storage, streamOffset } = this.#host;
    this.#syncsPending++;
    this.#lastSyncS = this.#nowS;
    storage.syncLater(this.#files.pathOf(file), (failure) => {
      this.#syncsPending--;
      if (failure === null) {
        this.syncFailure = null;
        if (this.state !== 'off') this.#syncedOffset = Math.max(this.#syncedOffset, streamOffset);
      } else {
        if (this.syncFailure === null) this.#host.log('warning', `Fail to fsync the AOF file: ${failure}`);
        this.syncFailure = failure;
      }
    });
  }
}

/** A timestamp annotation, for point-in-time recovery. */
export function timestampAnnotation(unixSeconds: number): ByteString {
  return `#TS:${unixSeconds}\r\n`;
}
