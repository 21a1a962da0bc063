/** The start of a node: loads its data from disk, then logs that it is ready (main in server.c). */
import type { Config } from '../../config/config.js';
import type { Persistence } from '../../persistence/persistence.js';
import { StartError } from '../../persistence/start-error.js';
import type { ReplicationPoint } from '../../rdb/rdb-file.js';
import { lifecycleLogLevel } from '../../releases/lifecycle-log-level.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { Replication } from '../../replication/replication.js';
import type { LogLevel } from '../node-host.js';

const reportsListeners = since('7.2');

interface StartingNode {
  readonly version: RedisVersion;
  readonly config: Config;
  readonly persistence: Persistence;
  readonly replication: Replication;
  readonly cluster: { verifyKeysAfterLoad(): void } | null;
  readonly sentinel: object | null;
  readonly isReplica: boolean;
  loading: boolean;
  scheduleAfter(durationMs: number, run: () => void): void;
  log(level: LogLevel, text: string): void;
  exit(reason: string, code: number): void;
}

export class NodeStart {
  readonly #node: StartingNode;
  /** Called when the node is loaded, to start its cron. */
  readonly #onBegun: () => void;
  /** Virtual time that loading takes. */
  #loadingMs = 0;
  #begun = false;
  /** Whether the RDB file had a replication id and offset. */
  #knowsStream = false;

  readonly #onLoaded: () => void;

  constructor(node: StartingNode, onLoaded: () => void, onBegun: () => void) {
    this.#node = node;
    this.#onLoaded = onLoaded;
    this.#onBegun = onBegun;
  }

  get isOver(): boolean {
    return this.#begun;
  }

  /** @throws StartError if the files cannot be loaded. */
  load(atLeastMs: number): void {
    const node = this.#node;
    node.log(lifecycleLogLevel(node.version), 'Server initialized');
    this.#refuseModules();
    node.persistence.load();
    if (atLeastMs > 0) node.persistence.prolongLoad(atLeastMs);
    this.#loadingMs = node.persistence.loadDurationMs;
    if (this.#loadingMs === 0) node.persistence.open();
    else node.loading = true;
    const { replicaof } = node.config.values;
    if (node.loading && replicaof !== null) node.replication.nameMaster(replicaof);
  }

  begin(): void {
    const node = this.#node;
    if (node.loading) node.scheduleAfter(this.#loadingMs, () => this.finishLoading());
    else this.#begin();
  }

  adoptReplicationPoint(point: ReplicationPoint): void {
    this.#knowsStream = true;
    this.#node.replication.adoptSavedPoint(point, this.#node.isReplica);
  }

  /**
   * Fails the start if there is a `loadmodule` line, as a real server does for a module that it cannot load.
   */
  #refuseModules(): void {
    const path = this.#node.config.fileOnly.modules[0]?.args[0];
    if (path === undefined) return;
    const problem = `Module ${path} failed to load: built-in nodes cannot load modules from files. Remove loadmodule. For JSON, Bloom filters, time series and search use the option modules (REDIS_TEST_CLUSTER_MODULES for the server command); for other modules use a real server (the option engine)`;
    this.#node.log('warning', problem);
    this.#node.log('warning', `Can't load module from ${path}: server aborting`);
    throw new StartError(problem);
  }

  /** Ends the LOADING phase and starts serving, unless that has happened already. */
  finishLoading(): void {
    const node = this.#node;
    if (this.#begun) return;
    node.loading = false;
    try {
      node.persistence.open();
      this.#onLoaded();
      this.#begin();
    } catch (error) {
      if (!(error instanceof StartError)) throw error;
      node.exit('', 1);
    }
  }

  #begin(): void {
    const node = this.#node;
    this.#begun = true;
    const { replicaof } = node.config.values;
    if (replicaof !== null) node.replication.replicateFrom(replicaof.host, replicaof.port, this.#knowsStream);
    node.cluster?.verifyKeysAfterLoad();
    if (node.sentinel === null) this.#logReady();
    this.#onBegun();
  }

  #logReady(): void {
    const { config, version } = this.#node;
    const { port, 'tls-port': tlsPort, unixsocket } = config.values;
    const log = (text: string): void => this.#node.log('notice', text);
    if (!reportsListeners(version)) {
      log('Ready to accept connections');
      if (unixsocket !== '') log(`The server is now ready to accept connections at ${unixsocket}`);
      return;
    }
    if (port !== 0) log('Ready to accept connections tcp');
    if (tlsPort !== 0) log('Ready to accept connections tls');
    if (unixsocket !== '') log('Ready to accept connections unix');
  }
}
