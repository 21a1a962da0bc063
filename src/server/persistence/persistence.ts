/** A node's persistence: RDB and AOF, what is loaded at the start and what is written when. https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/ */

import type { RdbInfo } from '../rdb/read-rdb.js';
import type { ByteString } from '../resp/byte-string.js';
import * as errors from '../resp/errors/index.js';
import { type ErrorReply, OK, type Reply } from '../resp/reply.js';
import { AofFiles, systemErrorText } from './aof-files.js';
import { AofLoader } from './aof-loader.js';
import { AofRewriter } from './aof-rewriter.js';
import { AppendOnlyFile } from './append-only-file.js';
import { BackgroundChild, keyDelayMs, type SaveChildInfo, SIGUSR1 } from './child.js';
import type { LoadedRdb, LoadRdbOptions, PersistenceHost } from './persistence-host.js';
import { failReload, loadRdbFile, logRdbSummary } from './rdb-loader.js';
import { RdbSaver, type SaveWatcher } from './rdb-saver.js';
import { StartError } from './start-error.js';

/** The statistics of the last load, for INFO. */
export interface LastLoad {
  readonly startedAtMs: number;
  /** When the load began, on the node's monotonic clock, which a clock skew does not move. */
  readonly sinceMs: number;
  readonly bytes: number;
  readonly keys: number;
  readonly expired: number;
  /** A test has asked for loading to take this long. */
  readonly atLeastMs?: number;
}

export class Persistence {
  readonly #host: PersistenceHost;
  readonly child: BackgroundChild;
  readonly rdb: RdbSaver;
  readonly aof: AppendOnlyFile;
  readonly rewriter: AofRewriter;
  readonly #files: AofFiles;
  #loader: AofLoader | undefined;
  lastLoad: LastLoad = { startedAtMs: 0, sinceMs: 0, bytes: 0, keys: 0, expired: 0 };
  /** The last child that sent a snapshot straight to replicas. */
  #streaming: SaveChildInfo | null = null;

  constructor(host: PersistenceHost) {
    this.#host = host;
    this.child = new BackgroundChild(host);
    this.#files = new AofFiles(host);
    this.rdb = new RdbSaver(host, this.child);
    this.aof = new AppendOnlyFile(host, this.#files, this.child);
    this.rewriter = new AofRewriter(host, this.#files, this.aof, this.child);
  }

  /** No child is running or scheduled, and no save point is pending. */
  get isIdle(): boolean {
    const { rdb, rewriter } = this;
    if (this.child.running !== null || rdb.isScheduled || rewriter.isScheduled) return false;
    return this.#host.config.save.length === 0 || rdb.changes === 0;
  }

  /** Loads the dataset from the AOF or the RDB file. @throws StartError if that fails. */
  load(): void {
    this.#files.loadManifest();
    const { config, log, keyspace } = this.#host;
    if (config.appendonly) {
      const result = this.#loadAof();
      if (result === 'failed') throw new StartError('The append only file cannot be loaded');
      if (result !== 'missing') log('notice', 'DB loaded from append only file: 0.000 seconds');
    } else {
      const loaded = this.#loadRdb({ isAofBase: false });
      if (loaded === 'failed') {
        log('warning', 'Fatal error loading the DB, check server logs. Exiting.');
        throw new StartError('Fatal error loading the DB, check server logs. Exiting.');
      }
      if (loaded !== null) {
        log('notice', 'DB loaded from disk: 0.000 seconds');
        this.#host.adoptReplicationPoint(loaded);
      }
      // Data from the RDB file is not an unsaved change. At start-up, commands replayed from an AOF do count, as they are in
      // no RDB file.
      keyspace.dirty = 0;
      this.rdb.forgetChanges();
    }
  }

  /** Virtual time that loading takes: key-load-delay for each key, or longer after prolongLoad(). */
  get loadDurationMs(): number {
    const keysMs = this.#host.keyspace.totalKeys * keyDelayMs(this.#host.config['key-load-delay']);
    return Math.max(keysMs, this.lastLoad.atLeastMs ?? 0);
  }

  get loadElapsedMs(): number {
    return this.#host.clock.steadyMs() - this.lastLoad.sinceMs;
  }

  get #now(): Pick<LastLoad, 'startedAtMs' | 'sinceMs'> {
    return { startedAtMs: this.#host.clock.nowMs(), sinceMs: this.#host.clock.steadyMs() };
  }

  /** Lets the load that has just begun take at least that long, also without a file. */
  prolongLoad(atLeastMs: number): void {
    this.lastLoad = { ...this.lastLoad, ...this.#now, atLeastMs };
  }

  /** Opens the AOF for appending, after loading. @throws StartError if it cannot be written. */
  open(): void {
    const { config, log } = this.#host;
    if (!config.appendonly) {
      this.#files.removeHistory();
      return;
    }
    if (!this.#files.makeDirectory()) throw new StartError(`Can't open or create append-only dir`);
    let { manifest } = this.#files;
    const hadIncrement = manifest.lastIncrement !== null;
    if (manifest.isEmpty) {
      manifest = manifest.withNewBase(config.appendfilename, config['aof-use-rdb-preamble']);
      const base = manifest.base?.name ?? '';
      if (!this.rewriter.writeBase(this.#files.pathOf(base))) throw new StartError(`Can't write ${base}`);
      log('notice', `Creating AOF base file ${base} on server start`);
    }
    if (!hadIncrement) manifest = manifest.withNewIncrement(config.appendfilename);
    const name = manifest.lastIncrement?.name ?? '';
    if (!hadIncrement && !this.#files.createFile(name)) throw new StartError(`Can't write ${name}`);
    if (manifest !== this.#files.manifest && !this.#files.commit(manifest))
      throw new StartError("Can't write the AOF manifest");
    this.aof.open(name);
    log('notice', `${hadIncrement ? 'Opening' : 'Creating'} AOF incr file ${name} on server start`);
    this.#files.removeHistory();
  }

  /** Loads the RDB file. @returns null if there is none. */
  #loadRdb(options: LoadRdbOptions, fails?: typeof failReload): LoadedRdb | 'failed' | null {
    const { storage, config } = this.#host;
    const file = storage.read(config.dbfilename);
    if (file === null) {
      if (storage.size(config.dbfilename) === null) return null;
      // The file exists but is unreadable. Starting without its data would overwrite it at the next save.
      this.#host.log('warning', `Fatal error: can't open the RDB file ${config.dbfilename} for reading`);
      return 'failed';
    }
    const loaded = loadRdbFile(this.#host, file, options, fails);
    this.lastLoad = {
      ...this.#now,
      bytes: file.length,
      keys: loaded?.keys ?? 0,
      expired: loaded?.expired.length ?? 0,
    };
    return loaded ?? 'failed';
  }

  feed(dbIndex: number, argv: readonly ByteString[]): void {
    this.aof.feed(dbIndex, argv);
  }

  /** Flushes the AOF. Call it after each input, before replies are sent. */
  beforeSleep(): void {
    if (this.aof.state === 'off') return;
    this.aof.flush();
    this.aof.publishOffset();
  }

  /** Checks the child, the save points and the AOF's growth, ten times a second (serverCron in server.c). */
  cron(isFullSecond: boolean): void {
    this.rewriter.startScheduled();
    if (this.child.running !== null) {
      this.child.check();
    } else {
      this.rdb.checkSavePoints();
      this.rewriter.checkGrowth();
    }
    if (isFullSecond) this.aof.retry();
  }

  /** Starts a scheduled BGSAVE if possible. Call it after the cron of replication. */
  lateCron(): void {
    this.rdb.startScheduled();
  }

  /** The MISCONF error with which writes are refused; null if they are allowed. */
  get writeRefusal(): ErrorReply | null {
    if (this.rdb.refusesWrites) return errors.MISCONF_RDB;
    if (this.aof.state === 'off') return null;
    const failure = this.aof.writeFailure ?? this.aof.syncFailure;
    return failure === null ? null : errors.misconfAof(failure);
  }

  /** Applies the directive appendonly. @returns false if the AOF cannot be switched on. */
  followAppendOnly(): boolean {
    const wanted = this.#host.config.appendonly;
    if (wanted === (this.aof.state !== 'off')) return true;
    if (!wanted) {
      this.aof.close();
      this.rewriter.isScheduled = false;
      this.rewriter.kill();
      return true;
    }
    return this.#startAof();
  }

  /** Stops the AOF and any background save, before a master's snapshot replaces the dataset. */
  beforeSync(): void {
    if (this.aof.state !== 'off') {
      this.aof.close();
      this.rewriter.isScheduled = false;
      this.rewriter.kill();
    }
    if (this.child.isRunning('rdb')) this.child.kill(SIGUSR1);
  }

  get isDatasetEmpty(): boolean {
    return this.#host.keyspace.totalKeys === 0;
  }

  /** Records that loading a master's snapshot has begun. `bytes` is 0 if its size is unknown. */
  startLoad(bytes: number): void {
    this.lastLoad = { ...this.#now, bytes, keys: 0, expired: 0 };
  }

  onSnapshotLoaded(info: RdbInfo, bytes: number): void {
    logRdbSummary(this.#host, { ...info, expired: [] });
    this.lastLoad = { ...this.lastLoad, bytes, keys: info.keys };
  }

  /**
   * Stores the received RDB file, unless repl-diskless-load or rdb-del-sync-files prevents it. Then restarts the AOF, if
   * enabled.
   */
  afterSync(rdb: Uint8Array): void {
    const { config, storage, log } = this.#host;
    if (this.#keepsSyncFiles && config['repl-diskless-load'] === 'disabled') {
      try {
        storage.write(config.dbfilename, rdb, true);
      } catch (error) {
        log(
          'warning',
          `Failed trying to rename the temp DB into ${config.dbfilename}: ${systemErrorText(error)}`,
        );
      }
    }
    if (config.appendonly && !this.followAppendOnly()) {
      log(
        'warning',
        "FATAL: this replica instance finished the synchronization with its master, but the AOF can't be turned on. Exiting now.",
      );
      this.#host.exit(1);
    }
  }

  /** Saves a snapshot for replicas. Without `overDisk`, it is sent diskless. */
  saveForReplicas(rdb: Uint8Array, overDisk: boolean, watcher: SaveWatcher): void {
    if (overDisk) {
      this.rdb.startForReplicas(rdb, this.#keepsSyncFiles, watcher);
      return;
    }
    const child = this.child.fork(
      'rdb',
      () => true,
      (outcome) => watcher.onEnd(outcome),
      (part) => watcher.onProgress(part),
      () => watcher.isHeldUp(),
    );
    this.#streaming = child;
    this.#host.log('notice', `Background RDB transfer started by pid ${child.pid}`);
    this.child.check();
  }

  /** Kills the child when no replica needs its snapshot any more, unless it saves to disk and save points are set. */
  abandonSnapshot(): void {
    if (this.runningSnapshot === 'disk' && this.#host.config.save.length > 0) return;
    this.child.kill(SIGUSR1);
  }

  /** Where the running child writes its snapshot: 'other' for an AOF rewrite, null without a child. */
  get runningSnapshot(): 'disk' | 'sockets' | 'other' | null {
    const { running } = this.child;
    if (running === null) return null;
    if (running.kind !== 'rdb') return 'other';
    return running === this.#streaming ? 'sockets' : 'disk';
  }

  /** With rdb-del-sync-files and no persistence, a sync leaves no RDB file. */
  get #keepsSyncFiles(): boolean {
    const { config } = this.#host;
    return config.save.length > 0 || config.appendonly || !config['rdb-del-sync-files'];
  }

  /** Deletes obsolete AOF files, after aof-disable-auto-gc has changed. */
  removeHistory(): void {
    this.#files.removeHistory();
  }

  /** DEBUG RELOAD. */
  reload({ saves, flushes, merges }: { saves: boolean; flushes: boolean; merges: boolean }): Reply {
    const { log } = this.#host;
    if (saves && !this.rdb.saveNow()) return errors.UNKNOWN_FAILURE;
    if (flushes) this.#host.emptyDataset();
    const loaded = this.#loadRdb({ isAofBase: false, mayReplace: merges }, failReload);
    if (loaded === null || loaded === 'failed') return errors.RELOAD_FAILED;
    log('notice', 'DB reloaded by DEBUG RELOAD');
    return OK;
  }

  /** DEBUG LOADAOF. */
  reloadAof(): Reply {
    const { log, keyspace } = this.#host;
    const { dirty } = keyspace;
    this.aof.flush(true);
    this.#host.emptyDataset();
    this.#files.loadManifest();
    this.#files.removeHistory();
    const result = this.#loadAof();
    // Restore the change counter, or DEBUG LOADAOF itself would be written to the AOF.
    keyspace.dirty = dirty;
    this.rdb.forgetChanges();
    if (result !== 'ok' && result !== 'empty') return errors.LOADAOF_FAILED;
    log('notice', 'Append Only File loaded by DEBUG LOADAOF');
    return OK;
  }

  #loadAof(): ReturnType<AofLoader['load']> {
    const start = this.#now;
    this.#loader ??= new AofLoader(this.#host, this.#files);
    const result = this.#loader.load();
    if (result === 'ok' || result === 'truncated') {
      this.aof.currentSize = this.#loader.totalBytes;
      this.aof.baseSize = this.#loader.baseBytes;
    }
    const keys = this.#host.keyspace.totalKeys;
    this.lastLoad = { ...start, bytes: this.#loader.totalBytes, keys, expired: 0 };
    return result;
  }

  #startAof(): boolean {
    const { log } = this.#host;
    this.aof.state = 'wait-rewrite';
    if (this.child.running !== null && !this.child.isRunning('aof')) {
      this.rewriter.isScheduled = true;
      log(
        'notice',
        'AOF was enabled but there is already another background operation. An AOF background was scheduled to start when possible.',
      );
    } else if (this.#host.isInTransaction) {
      this.rewriter.isScheduled = true;
      log(
        'notice',
        'AOF was enabled during a transaction. An AOF background was scheduled to start when possible.',
      );
    } else {
      if (this.child.isRunning('aof')) {
        log(
          'notice',
          'AOF was enabled but there is already an AOF rewriting in background. Stopping background AOF and starting a rewrite now.',
        );
        this.rewriter.kill();
      }
      if (!this.rewriter.start()) {
        this.aof.state = 'off';
        log(
          'warning',
          "Redis needs to enable the AOF but can't trigger a background AOF rewrite operation. Check the above logs for more info about the error.",
        );
        return false;
      }
    }
    this.aof.ignoreFailures();
    return true;
  }
}
