/**
 * Handles SHUTDOWN, SIGINT and SIGTERM: lets replicas catch up, saves the data, and exits (prepareForShutdown in server.c).
 * https://redis.io/docs/latest/commands/shutdown/
 */

import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import type { ShutdownApi } from '../../commands/context.js';
import type { Session } from '../../commands/session.js';
import type { Config } from '../../config/config.js';
import type { Persistence } from '../../persistence/persistence.js';
import { lifecycleLogLevel } from '../../releases/lifecycle-log-level.js';
import { type RedisVersion, termsFor } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { Replication } from '../../replication/replication.js';
import * as errors from '../../resp/errors/index.js';
import { NO_REPLY, OK, type Reply } from '../../resp/reply.js';
import type { PauseState } from '../clients/pause.js';
import type { LogLevel, NodeStorage } from '../node-host.js';
import { handOverToReplica } from './shutdown-failover.js';

const savesClusterLast = since({ valkey: '8.0.0' });

interface EndingNode {
  readonly version: RedisVersion;
  readonly config: Config;
  readonly persistence: Persistence;
  readonly replication: Replication;
  readonly cluster: ClusterStateMachine | null;
  readonly sentinel: object | null;
  readonly storage: NodeStorage;
  readonly pause: PauseState;
  readonly loading: boolean;
  nowMs(): number;
  log(level: LogLevel, text: string): void;
  onShutdown(): void;
  exit(reason: string, code: number): void;
}

interface ShutdownMode {
  readonly save: boolean;
  readonly nosave: boolean;
  readonly now: boolean;
  readonly force: boolean;
  /** SAFE: refuse to shut down a cluster master that has slots. */
  readonly safe: boolean;
  /** FAILOVER: tell a replica to take over first. */
  readonly failover: boolean;
}

/** @param words the options of SHUTDOWN, shutdown-on-sigint or shutdown-on-sigterm. */
function shutdownMode(words: readonly string[]): ShutdownMode {
  const has = (word: string): boolean => words.includes(word);
  return {
    save: has('save'),
    nosave: has('nosave'),
    now: has('now'),
    force: has('force'),
    safe: has('safe'),
    failover: has('failover'),
  };
}

export class Shutdown implements ShutdownApi {
  readonly #node: EndingNode;
  readonly #waiting = new Set<Session>();
  /** A shutdown that a signal has requested. The cron carries it out. */
  #requested: ShutdownMode | null = null;
  /** Set while waiting for replicas. */
  #initiated: { readonly mode: ShutdownMode; readonly deadlineMs: number } | null = null;

  constructor(node: EndingNode) {
    this.#node = node;
  }

  /** The time left to wait for replicas; null if not waiting. */
  get remainingMs(): number | null {
    return this.#initiated === null ? null : this.#initiated.deadlineMs - this.#node.nowMs();
  }

  request(words: readonly string[], session: Session): Reply {
    this.#waiting.add(session);
    session.block({
      kind: 'shutdown',
      timeoutAtMs: 0,
      onTimeout: () => NO_REPLY,
      release: () => this.#waiting.delete(session),
    });
    this.#prepare(shutdownMode(words));
    return NO_REPLY;
  }

  requestBySignal(signal: 'SIGINT' | 'SIGTERM'): void {
    const options =
      this.#node.config.values[signal === 'SIGINT' ? 'shutdown-on-sigint' : 'shutdown-on-sigterm'].split(' ');
    this.#requested = shutdownMode(options);
  }

  abort(): Reply {
    if (this.#initiated === null && this.#requested === null) return errors.NO_SHUTDOWN_IN_PROGRESS;
    this.#cancel();
    this.#node.log('notice', 'Shutdown manually aborted.');
    return OK;
  }

  /** Continues a pending shutdown. */
  cron(): void {
    if (this.#initiated !== null) {
      if (this.#node.nowMs() >= this.#initiated.deadlineMs || this.#areReplicasInSync)
        this.#finish(this.#initiated.mode);
    } else if (this.#requested !== null) {
      this.#prepare(this.#requested);
    }
  }

  saveNow(): boolean {
    return this.#save(shutdownMode(['now']));
  }

  #prepare(asked: ShutdownMode): void {
    if (this.#initiated !== null) return;
    const node = this.#node;
    // A partly loaded dataset must not overwrite the complete file.
    const mode = node.loading || node.sentinel !== null ? { ...asked, save: false, nosave: true } : asked;
    node.log(lifecycleLogLevel(node.version), 'User requested shutdown...');
    const timeoutS = node.config.values['shutdown-timeout'];
    if (mode.now || timeoutS === 0 || this.#areReplicasInSync) {
      this.#finish(mode);
      return;
    }
    this.#initiated = { mode, deadlineMs: node.nowMs() + timeoutS * 1000 };
    node.replication.requestAcks();
    node.pause.pause('shutdown', 'write', Number.POSITIVE_INFINITY);
    node.log('notice', 'Waiting for replicas before shutting down.');
  }

  get #areReplicasInSync(): boolean {
    const { replicas, streamOffset } = this.#node.replication;
    return replicas.every((replica) => replica.ackOffset === streamOffset);
  }

  #finish(mode: ShutdownMode): void {
    const node = this.#node;
    this.#logReplicas();
    if (!this.#isDispensable(mode) || !this.#save(mode)) {
      node.log('warning', 'Errors trying to shut down the server. Check the logs for more information.');
      this.#cancel();
      return;
    }
    if (node.cluster !== null) this.#leaveCluster(node.cluster, mode);
    node.onShutdown();
    node.log(
      'warning',
      `${node.sentinel === null ? termsFor(node.version).title : 'Sentinel'} is now ready to exit, bye bye...`,
    );
    node.exit('', 0);
  }

  #leaveCluster(cluster: ClusterStateMachine, { failover }: ShutdownMode): void {
    const node = this.#node;
    if (failover && cluster.state.myself.isMaster) node.log('notice', handOverToReplica(node.replication));
    if (!savesClusterLast(node.version)) return;
    node.log('notice', 'Saving the cluster configuration file before exiting.');
    cluster.saveConfig(true);
  }

  #logReplicas(): void {
    const node = this.#node;
    const { replicas, streamOffset } = node.replication;
    if (replicas.length === 0) return;
    let lagging = 0;
    for (const { name, ackOffset, ackAtMs, state } of replicas) {
      if (ackOffset === streamOffset) continue;
      lagging++;
      const isOnline = state === 'online';
      const lagS = isOnline ? Math.floor(node.nowMs() / 1000) - Math.floor(ackAtMs / 1000) : 0;
      node.log(
        lifecycleLogLevel(this.#node.version),
        `Lagging replica ${name} reported offset ${streamOffset - ackOffset} behind master, lag=${lagS}, state=${isOnline ? 'online' : 'wait_bgsave'}.`,
      );
    }
    node.log(
      'notice',
      `${replicas.length - lagging} of ${replicas.length} replicas are in sync when shutting down.`,
    );
  }

  /** With SAFE and without FORCE, a master that has slots refuses to shut down. */
  #isDispensable({ safe, force }: ShutdownMode): boolean {
    const node = this.#node;
    const myself = node.cluster?.state.myself;
    if (!safe || myself === undefined || myself.isReplica || myself.slots.count === 0) return true;
    const danger = 'This is a voting primary. Shutting down may cause the cluster to go down.';
    node.log('warning', `${danger} ${force ? 'Exit anyway.' : "Can't exit."}`);
    return force;
  }

  /**
   * @returns false if the node must keep running to avoid losing data, as when saving fails without FORCE.
   */
  #save({ save, nosave, force }: ShutdownMode): boolean {
    const node = this.#node;
    const { child, aof, rewriter, rdb } = node.persistence;
    if (child.isRunning('rdb')) {
      node.log('warning', 'There is a child saving an .rdb. Killing it!');
      node.storage.remove(`temp-${child.running?.pid}.rdb`);
      child.killNow();
    }
    if (child.isRunning('aof')) {
      if (aof.state === 'wait-rewrite') {
        node.log('warning', force ? 'Writing initial AOF. Exit anyway.' : "Writing initial AOF, can't exit.");
        if (!force) return false;
      }
      node.log('warning', 'There is a child rewriting the AOF. Killing it!');
      rewriter.kill();
    }
    if (aof.state !== 'off') {
      node.log('notice', 'Calling fsync() on the AOF file.');
      aof.flushAndSync();
    }
    if ((node.config.values.save.length === 0 || nosave) && !save) return true;
    node.log('notice', 'Saving the final RDB snapshot before exiting.');
    if (rdb.saveNow()) return true;
    node.log(
      'warning',
      force ? 'Error trying to save the DB. Exit anyway.' : "Error trying to save the DB, can't exit.",
    );
    return force;
  }

  #cancel(): void {
    this.#initiated = null;
    this.#requested = null;
    for (const session of [...this.#waiting]) session.unblock(errors.SHUTDOWN_FAILED);
    this.#node.pause.unpause('shutdown');
  }
}
