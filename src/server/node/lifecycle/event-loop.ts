/** One turn of a node's event loop: an input, then the work that Redis does before it sleeps (beforeSleep in server.c). */

import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import type { Persistence } from '../../persistence/persistence.js';
import type { Replication } from '../../replication/replication.js';
import type { BlockedOnKeys } from '../clients/blocked-on-keys.js';
import type { ClientLimits } from '../clients/client-limits.js';
import type { ClientSession } from '../clients/client-session.js';
import type { WaitingClients } from '../clients/waiting-clients.js';
import type { Memory } from '../dataset/memory.js';
import type { Tracking } from '../notifications/tracking.js';
import type { ServerStats } from '../statistics/stats.js';

interface LoopNode {
  halted: boolean;
  readonly loading: boolean;
  readonly isInScript: boolean;
  readonly stats: ServerStats;
  readonly cluster: ClusterStateMachine | null;
  readonly replication: Replication;
  readonly persistence: Persistence;
  readonly blockedOnKeys: BlockedOnKeys;
  readonly waiting: WaitingClients;
  readonly tracking: Tracking;
  readonly limits: ClientLimits;
  readonly memory: Memory;
  exit(reason: string, code: number): void;
  onInternalError(error: unknown, command: string): void;
}

/**
 * Redis writes last to the client that had output first (putClientInPendingWriteQueue in networking.c), so PUBLISH returns
 * before the subscriber has its message.
 */
function inOrderOfWriting(sessions: ClientSession[]): ClientSession[] {
  return sessions.length < 2 ? sessions : [...new Set(sessions)].reverse();
}

export class EventLoop {
  readonly #node: LoopNode;
  /** Sessions to flush after the current input. */
  #toFlush: ClientSession[] = [];
  /** Sessions to close after the current input. */
  readonly #doomed: ClientSession[] = [];
  /** maxmemory was set, so eviction runs after the current input. */
  #evictsSoon = false;
  /** Whether to resume the master's stream, because a pause that may have held it back has ended. */
  #resumesStream = false;
  /** The process is about to end. */
  #ending = false;
  #stopped = false;

  constructor(node: LoopNode) {
    this.#node = node;
  }

  handle(input: () => void): void {
    if (this.#stopped || this.#ending) return;
    this.#node.halted = false;
    const before = this.#node.stats.totalCommandsProcessed;
    this.#attempt(input);
    this.#node.stats.cycles++;
    const ran = this.#node.stats.totalCommandsProcessed - before;
    if (ran > this.#node.stats.mostCommandsInCycle) this.#node.stats.mostCommandsInCycle = ran;
    this.afterInput();
  }

  flushSoon(session: ClientSession): void {
    this.#toFlush.push(session);
  }

  closeSoon(session: ClientSession): void {
    this.#doomed.push(session);
  }

  evictSoon(): void {
    this.#evictsSoon = this.#node.memory.onLimitChanged();
  }

  resumeStreamSoon(): void {
    this.#resumesStream = true;
  }

  /** @returns false if the loop was already stopped. */
  stop(): boolean {
    if (this.#stopped) return false;
    this.#stopped = true;
    return true;
  }

  /** The process is about to exit: no further input is handled. */
  end(): void {
    this.#ending = true;
    this.#node.halted = true;
  }

  /** Saves state before any output (beforeSleep in server.c). Replies go first; the process then sends the bus messages. */
  afterInput(): void {
    do {
      if (this.#node.blockedOnKeys.hasReadyKeys && !this.#node.isInScript && !this.#node.halted)
        this.#attempt(() => this.#node.blockedOnKeys.serve());
      if (this.#stopped || this.#node.halted) return;
      // While loading, a server handles events in processEventsWhileBlocked, which skips the cluster's work.
      if (!this.#node.loading) this.#node.cluster?.beforeSleep();
      if (this.#node.cluster?.state.fatalError) {
        this.#node.exit(this.#node.cluster.state.fatalError, 1);
        return;
      }
      this.#node.replication.beforeSleep();
      if (this.#evictsSoon) this.#attempt(() => this.#evict());
      if (this.#resumesStream) {
        this.#resumesStream = false;
        this.#attempt(() => this.#node.replication.resumeStream());
      }
    } while (this.#runUnblocked());
    this.#node.tracking.broadcast();
    this.#node.persistence.beforeSleep();
    if (this.#node.halted) return;
    while (this.#toFlush.length > 0) {
      const sessions = this.#toFlush;
      this.#toFlush = [];
      for (const session of inOrderOfWriting(sessions)) session.flush();
    }
    if (this.#doomed.length > 0) for (const session of this.#doomed.splice(0)) session.close('limit');
    if (this.#node.limits.isEvicting) this.#node.limits.evict();
  }

  #evict(): void {
    this.#evictsSoon = false;
    this.#node.memory.makeRoom();
  }

  /** Resumes the unblocked clients. @returns false if there were none. */
  #runUnblocked(): boolean {
    const sessions = this.#node.waiting.takeUnblocked();
    for (const session of sessions) this.#attempt(() => session.processInput());
    return sessions.length > 0;
  }

  #attempt(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#node.onInternalError(error, 'input');
    }
  }
}
