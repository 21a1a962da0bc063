/**
 * Clients that wait for replicas to acknowledge their writes: WAIT, WAITAOF and Valkey's CLUSTER SETSLOT
 * (replication.c, "SYNCHRONOUS REPLICATION").
 */

import type { PrimarySide } from './primary-side.js';
import type { ReplicationHost } from './replication-host.js';

export interface AckWaiter {
  /** `memory` for WAIT, `aof` for WAITAOF. */
  readonly kind: 'memory' | 'aof';
  readonly offset: number;
  readonly replicas: number;
  /** The local AOF must have the write too (WAITAOF). */
  readonly local: boolean;
  /** Called when enough replicas have acknowledged. @param local 1 if the local AOF has the write. */
  onAcknowledged(replicas: number, local: 0 | 1): void;
  /** Called if appendonly is switched off while `local` is required. */
  onAofOff(): void;
}

export class Acknowledgements {
  readonly #host: ReplicationHost;
  readonly #primary: PrimarySide;
  readonly #waiters = new Set<AckWaiter>();
  #getAckWanted = false;

  constructor(host: ReplicationHost, primary: PrimarySide) {
    this.#host = host;
    this.#primary = primary;
  }

  /**
   * Counts the replicas that have reached the offset. For WAITAOF, `local` is 1 if the local AOF has reached it too.
   */
  count(kind: AckWaiter['kind'], offset: number): { readonly replicas: number; readonly local: 0 | 1 } {
    if (kind === 'memory') return { replicas: this.#primary.countAcks(offset), local: 0 };
    const fsynced = this.#host.fsyncedOffset?.() ?? -1;
    return { replicas: this.#primary.countAofAcks(offset), local: fsynced >= offset ? 1 : 0 };
  }

  /** Registers a waiting client, and schedules a REPLCONF GETACK. */
  wait(waiter: AckWaiter): void {
    this.#waiters.add(waiter);
    this.#getAckWanted = true;
  }

  /** The client no longer waits. */
  forget(waiter: AckWaiter): void {
    this.#waiters.delete(waiter);
  }

  /**
   * Replies to the waiters that are satisfied, and sends one REPLCONF GETACK for all new ones once no pause is active.
   */
  beforeSleep(): void {
    if (this.#waiters.size > 0) {
      for (const waiter of [...this.#waiters]) this.#check(waiter);
    }
    if (!this.#getAckWanted || this.#host.isStreamPaused()) return;
    this.#getAckWanted = false;
    this.#primary.requestAcks();
  }

  #check(waiter: AckWaiter): void {
    if (waiter.local && !this.#host.config.appendonly) {
      this.#waiters.delete(waiter);
      waiter.onAofOff();
      return;
    }
    const { replicas, local } = this.count(waiter.kind, waiter.offset);
    if (replicas < waiter.replicas || (waiter.local && local === 0)) return;
    this.#waiters.delete(waiter);
    waiter.onAcknowledged(replicas, local);
  }
}
