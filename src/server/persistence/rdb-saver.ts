/** SAVE, BGSAVE and save points: when the dataset is written to the RDB file, and how that went (rdb.c, serverCron of server.c). */

import * as errors from '../resp/errors/index.js';
import { OK, type Reply, SimpleString } from '../resp/reply.js';
import { secondsSince } from '../time/seconds.js';
import { type BackgroundChild, type ChildOutcome, SIGUSR1 } from './child.js';
import type { PersistenceHost } from './persistence-host.js';

/** After a failed background save, save points and scheduled saves wait this many seconds. */
const RETRY_DELAY_S = 5;

/** Observes a background save. */
export interface SaveWatcher {
  onProgress(part: number): void;
  /** True while replicas have not read what the child has written. */
  isHeldUp(): boolean;
  onEnd(outcome: ChildOutcome): void;
}

export class RdbSaver {
  readonly #host: PersistenceHost;
  readonly #child: BackgroundChild;
  /** When the last successful save ended or, before any, when the node started (Unix ms). */
  lastSaveMs: number;
  lastStatusOk = true;
  /** The INFO field rdb_saves. */
  saves = 0;
  /** How many seconds the last background save took; -1 if there has been none. */
  lastDurationS = -1;
  isScheduled = false;
  #lastTryMs = 0;
  /** The dirty counter at the last save or load. */
  #savedDirty = 0;

  constructor(host: PersistenceHost, child: BackgroundChild) {
    this.#host = host;
    this.#child = child;
    this.lastSaveMs = host.clock.nowMs();
  }

  /** The INFO field rdb_changes_since_last_save. */
  get changes(): number {
    return this.#host.keyspace.dirty - this.#savedDirty;
  }

  /** Resets the count of unsaved changes, after a load. */
  forgetChanges(): void {
    this.#savedDirty = this.#host.keyspace.dirty;
  }

  /**
   * Whether stop-writes-on-bgsave-error refuses writes: save points are set, and a background save has failed since the last
   * successful save.
   */
  get refusesWrites(): boolean {
    const { config } = this.#host;
    return config['stop-writes-on-bgsave-error'] && config.save.length > 0 && !this.lastStatusOk;
  }

  /** SAVE */
  save(): Reply {
    if (this.#child.isRunning('rdb')) return errors.BGSAVE_IN_PROGRESS;
    this.saves++;
    return this.saveNow() ? OK : errors.UNKNOWN_FAILURE;
  }

  /** BGSAVE. `mayWait` is the option SCHEDULE, which waits for a running AOF rewrite. */
  saveInBackground(mayWait: boolean): Reply {
    if (this.#child.isRunning('rdb')) return errors.BGSAVE_IN_PROGRESS;
    if (this.#child.running !== null || this.#host.isInTransaction) {
      if (!mayWait && !this.#host.isInTransaction) return errors.BGSAVE_WHILE_REWRITING;
      this.isScheduled = true;
      return new SimpleString('Background saving scheduled');
    }
    this.#start();
    return new SimpleString('Background saving started');
  }

  /** Saves the dataset in the foreground. @returns false on failure, which is logged. */
  saveNow(): boolean {
    const { storage, config, processId } = this.#host;
    const temporary = `temp-${processId}.rdb`;
    if (!this.#write(temporary, () => this.#host.writeRdb({ isAofBase: false }))) return false;
    if (!this.#moveInPlace(temporary, config.dbfilename)) {
      storage.remove(temporary);
      return false;
    }
    this.#host.log('notice', 'DB saved on disk');
    this.onSaved();
    return true;
  }

  /** Records that the RDB file now matches the dataset. */
  onSaved(): void {
    this.#savedDirty = this.#host.keyspace.dirty;
    this.lastSaveMs = this.#host.clock.nowMs();
    this.lastStatusOk = true;
  }

  /** BGSAVE CANCEL */
  cancel(): Reply {
    if (this.#child.isRunning('rdb')) {
      this.#host.log('notice', 'Background saving will be aborted due to user request');
      this.#child.kill(SIGUSR1);
      return new SimpleString('Background saving cancelled');
    }
    if (!this.isScheduled) return errors.NO_BGSAVE_TO_CANCEL;
    this.#host.log('notice', 'Scheduled background saving will be cancelled due to user request');
    this.isScheduled = false;
    return new SimpleString('Scheduled background saving cancelled');
  }

  /** FLUSHALL aborts a running save and, with save points, saves the empty dataset. */
  onFlushAll(): void {
    if (this.#child.isRunning('rdb')) this.#child.kill(SIGUSR1);
    if (this.#host.config.save.length > 0) this.saveNow();
  }

  /** Starts a background save if a save point is reached. Runs ten times a second while no child is running. */
  checkSavePoints(): void {
    const { config, clock } = this.#host;
    if (config.save.length === 0) return;
    const sinceSaveS = secondsSince(this.lastSaveMs, clock);
    for (const point of config.save) {
      if (this.changes < point.changes || sinceSaveS <= point.seconds || !this.#mayTry) continue;
      this.#host.log('notice', `${point.changes} changes in ${point.seconds} seconds. Saving...`);
      this.#start();
      return;
    }
  }

  /** Starts a scheduled BGSAVE, unless a child is running or one has just failed. Runs ten times a second. */
  startScheduled(): void {
    if (!this.isScheduled || this.#child.running !== null || !this.#mayTry) return;
    this.isScheduled = false;
    this.#start();
  }

  get #mayTry(): boolean {
    const sinceTryS = secondsSince(this.#lastTryMs, this.#host.clock);
    return this.lastStatusOk || sinceTryS > RETRY_DELAY_S;
  }

  /** A disk-based sync counts as a BGSAVE. @param isKept false if the sync must leave no RDB file. */
  startForReplicas(rdb: Uint8Array, isKept: boolean, watcher: SaveWatcher): void {
    this.#start(isKept ? () => rdb : null, watcher);
    this.#child.check();
  }

  /** Starts a background save. If `content` is null, no file is written. */
  #start(
    content: (() => Uint8Array) | null = () => this.#host.writeRdb({ isAofBase: false }),
    watcher?: SaveWatcher,
  ): void {
    const { keyspace, clock } = this.#host;
    this.saves++;
    this.#lastTryMs = clock.nowMs();
    const dirty = keyspace.dirty;
    let file = '';
    const child = this.#child.fork(
      'rdb',
      (pid) => {
        file = content === null ? '' : `temp-${pid}.rdb`;
        return content === null || this.#write(file, content);
      },
      (outcome) => {
        const ok = this.#settle(outcome, file);
        if (ok) this.#savedDirty = dirty;
        this.lastDurationS = secondsSince(child.startedAtMs, clock);
        watcher?.onEnd(ok ? outcome : { ...outcome, failed: true });
      },
      (part) => watcher?.onProgress(part),
    );
    this.#host.log('notice', `Background saving started by pid ${child.pid}`);
  }

  #settle({ signal, failed }: ChildOutcome, file: string): boolean {
    const { storage, config, log, clock } = this.#host;
    if (signal !== 0) {
      log('warning', `Background saving terminated by signal ${signal}`);
      if (file !== '') storage.remove(file);
      if (signal !== SIGUSR1) this.lastStatusOk = false;
      return false;
    }
    if (failed || (file !== '' && !this.#moveInPlace(file, config.dbfilename))) {
      log('warning', 'Background saving error');
      this.lastStatusOk = false;
      return false;
    }
    log('notice', 'DB saved on disk');
    log('notice', 'Background saving terminated with success');
    this.lastSaveMs = clock.nowMs();
    this.lastStatusOk = true;
    return true;
  }

  #write(file: string, content: () => Uint8Array): boolean {
    const { storage, log } = this.#host;
    try {
      storage.write(file, content(), true);
      return true;
    } catch (error) {
      log(
        'warning',
        `Failed opening the temp RDB file ${file} (in server root dir ${storage.directory}) for saving: ${textOf(error)}`,
      );
      return false;
    }
  }

  #moveInPlace(temporary: string, file: string): boolean {
    const { storage, log } = this.#host;
    try {
      storage.rename(temporary, file);
      return true;
    } catch (error) {
      log(
        'warning',
        `Error moving temp DB file ${temporary} on the final destination ${file} (in server root dir ${storage.directory}): ${textOf(error)}`,
      );
      return false;
    }
  }
}

function textOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
