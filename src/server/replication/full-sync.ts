/**
 * The replica's side of a full sync: receives the RDB snapshot, on disk or diskless, and loads it (readSyncBulkPayload in
 * replication.c).
 */
import { RdbFormatError } from '../rdb/rdb-format-error.js';
import type { Timer } from '../time/clock.js';
import { LoadThrottle } from './load-throttle.js';
import type { LoadedSnapshot, ReplicationHost } from './replication-host.js';
import { SnapshotReceiver } from './snapshot-receiver.js';

export interface FullSyncEvents {
  /** The old dataset is discarded, so sub-replicas can no longer resync partially. */
  onAttach(): void;
  /** The snapshot is loaded. @param rest the bytes received after it. */
  onDone(loaded: LoadedSnapshot, snapshot: Uint8Array, rest: Uint8Array): void;
  /** The sync failed, and the cause has been logged. */
  onFailure(): void;
  /** While busy, the replica is loading and does not read from the socket, so the link must not time out. */
  onBusy(isBusy: boolean): void;
}

/**
 * repl-diskless-load: load from disk after the transfer, from the socket into the flushed dataset, or from the socket into a
 * temporary dataset that is swapped in.
 */
type Way = 'disk' | 'parser' | 'swap';

export class FullSync {
  readonly #host: ReplicationHost;
  /** The master has our replication id, so the old dataset is an earlier state of the new one. */
  readonly #sharesHistory: boolean;
  readonly #events: FullSyncEvents;
  readonly #receiver = new SnapshotReceiver();
  #way: Way = 'disk';
  #isLoading = false;
  #loadsSinceMs = 0;
  /** How much of the snapshot had been received when clients were last served. */
  #servedAtBytes = 0;
  #isComplete = false;
  readonly #later: Uint8Array[] = [];
  #timer: Timer | null = null;
  #pace: LoadThrottle | null = null;
  #isOver = false;

  constructor(host: ReplicationHost, sharesHistory: boolean, events: FullSyncEvents) {
    this.#host = host;
    this.#sharesHistory = sharesHistory;
    this.#events = events;
  }

  /** The whole snapshot has arrived, so losing the master no longer aborts the load. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** While loading, the replica sends newlines to keep the link alive. */
  get isLoading(): boolean {
    return this.#isLoading;
  }

  get hasMark(): boolean {
    return this.#receiver.hasMark;
  }

  /** The snapshot's size; -1 before the header, and 0 if it ends with an EOF mark. */
  get totalBytes(): number {
    return this.#receiver.totalBytes;
  }

  get receivedBytes(): number {
    return this.#receiver.receivedBytes;
  }

  push(chunk: Uint8Array): void {
    if (this.#isComplete) {
      this.#later.push(chunk);
      return;
    }
    this.#receiver.push(chunk);
    while (!this.#isComplete && !this.#isOver) {
      const progress = this.#receiver.next();
      if (progress.kind === 'more') {
        this.#pace?.check();
        this.#serveMeanwhile();
        return;
      }
      if (progress.kind === 'started') {
        this.#onHeader();
      } else if (progress.kind === 'refused') {
        this.#log('warning', progress.text);
        this.#fail();
      } else if (progress.kind === 'complete') {
        this.#isComplete = true;
        this.#load();
      }
    }
  }

  /** The connection to the master closed during the transfer. */
  onConnectionLost(reason: string): void {
    if (this.totalBytes < 0) {
      this.#log('warning', `I/O error reading bulk count from MASTER: ${reason}`);
    } else if (this.#way === 'disk') {
      this.#log('warning', 'I/O error trying to sync with MASTER: connection lost');
    } else {
      this.#log(
        'warning',
        'Internal error in RDB reading offset 0, function at rdb.c:3364 -> Unexpected EOF reading RDB file. Failure loading rdb format from socket, assuming connection error, resuming operation.',
      );
      this.#sayUnloadable();
    }
    this.#fail();
  }

  cancel(): void {
    this.#isOver = true;
    this.#timer?.cancel();
    this.#endLoading();
  }

  #onHeader(): void {
    this.#way = this.#chooseWay();
    const target = this.#way === 'disk' ? 'to disk' : 'to parser';
    const amount = this.hasMark ? 'streamed RDB' : `${this.totalBytes} bytes`;
    const rest = this.hasMark ? `with EOF ${target}` : target;
    this.#log('notice', `MASTER <-> REPLICA sync: receiving ${amount} from master ${rest}`);
    if (this.#way === 'disk') return;
    this.#beginLoading();
    this.#host.loading?.readClients('not');
    this.#pace = new LoadThrottle(this.#host, this.#receiver, (isBusy) => {
      this.#events.onBusy(isBusy);
      if (isBusy) this.#host.loading?.readClients('once');
    });
  }

  #serveMeanwhile(): void {
    const { loading } = this.#host;
    if (!this.#isLoading || loading === undefined) return;
    const dueAtBytes = this.receivedBytes - (this.receivedBytes % loading.intervalBytes);
    if (dueAtBytes <= this.#servedAtBytes) return;
    this.#servedAtBytes = dueAtBytes;
    loading.readClients('once');
  }

  #chooseWay(): Way {
    const mode = this.#host.config['repl-diskless-load'];
    if (mode === 'swapdb') return 'swap';
    if (mode === 'disabled') return 'disk';
    return mode !== 'on-empty-db' || this.#host.isDatasetEmpty() ? 'parser' : 'disk';
  }

  #beginLoading(): void {
    this.#host.beforeLoad?.();
    if (this.#way !== 'swap') {
      this.#events.onAttach();
      this.#log('notice', 'MASTER <-> REPLICA sync: Flushing old data');
    }
    this.#log('notice', 'MASTER <-> REPLICA sync: Loading DB in memory');
    this.#isLoading = true;
    this.#loadsSinceMs = this.#host.clock.steadyMs();
    const isAsync = this.#way === 'swap' && this.#sharesHistory;
    this.#host.loading?.begin(isAsync, this.hasMark ? 0 : this.totalBytes);
  }

  #endLoading(): void {
    if (!this.#isLoading) return;
    this.#isLoading = false;
    this.#host.loading?.end();
    this.#stopWaiting();
  }

  /** Stops slowing the reads for key-load-delay, and resumes serving clients. */
  #stopWaiting(): void {
    this.#pace?.stop();
    this.#host.loading?.readClients('always');
  }

  #load(): void {
    if (this.#way === 'disk') this.#beginLoading();
    this.#stopWaiting();
    const snapshot = this.#receiver.takeSnapshot();
    try {
      if (this.#way === 'swap') {
        const keys = this.#host.countKeys(snapshot);
        this.#afterLoad(keys, () => this.#swapIn(snapshot));
      } else {
        const loaded = this.#host.loadSnapshot(snapshot);
        this.#afterLoad(loaded.keys, () => this.#finish(loaded, snapshot));
      }
    } catch (error) {
      if (!(error instanceof RdbFormatError)) throw error;
      this.#log('warning', error.message);
      this.#sayUnloadable();
      this.#fail();
    }
  }

  /** Runs `go` once the time of key-load-delay has passed. */
  #afterLoad(keys: number, go: () => void): void {
    const { clock, loading } = this.#host;
    const leftMs = this.#loadsSinceMs + Math.ceil(keys * (loading?.keyDelayMs ?? 0)) - clock.steadyMs();
    if (leftMs > 0) this.#timer = clock.scheduleAfter(leftMs, go);
    else go();
  }

  #swapIn(snapshot: Uint8Array): void {
    this.#events.onAttach();
    this.#log('notice', 'MASTER <-> REPLICA sync: Swapping active DB with loaded DB');
    const loaded = this.#host.loadSnapshot(snapshot);
    this.#log('notice', 'MASTER <-> REPLICA sync: Discarding old DB in background');
    this.#finish(loaded, snapshot);
  }

  #finish(loaded: LoadedSnapshot, snapshot: Uint8Array): void {
    this.#isOver = true;
    this.#endLoading();
    this.#events.onDone(loaded, snapshot, Buffer.concat([this.#receiver.takeRest(), ...this.#later]));
  }

  #sayUnloadable(): void {
    const source = this.#way === 'disk' ? 'disk' : 'socket';
    this.#log(
      'warning',
      `Failed trying to load the MASTER synchronization DB from ${source}, check server logs.`,
    );
    if (this.#way === 'swap')
      this.#log('notice', 'MASTER <-> REPLICA sync: Discarding temporary DB in background');
  }

  #fail(): void {
    this.#isOver = true;
    this.#endLoading();
    this.#events.onFailure();
  }

  #log(level: 'notice' | 'warning', text: string): void {
    this.#host.log(level, text);
  }
}
