/** What the keyspace needs from the node around it. */
import type { ByteString } from '../resp/byte-string.js';
import type { Random } from '../time/random.js';

/** Classes of keyspace notifications, by their letters in notify-keyspace-events. */
export type NotificationClass =
  | 'a'
  | 'g'
  | '$'
  | 'l'
  | 's'
  | 'h'
  | 'z'
  | 'x'
  | 'e'
  | 'n'
  | 't'
  | 'd'
  | 'm'
  | 'o'
  | 'c';

/** Why the node itself deletes a key: decides between DEL and UNLINK (lazyfree-lazy-expire, -eviction, -server-del). */
export type DeletionReason = 'expire' | 'eviction' | 'slot';

/** Lets a module follow key changes, for example to index them. It is called after each change. */
export interface KeyspaceObserver {
  /** The key was written, loaded or deleted, by a command, expiry, eviction or a slot migration. */
  onKeyChanged(dbIndex: number, key: ByteString): void;
  onKeyRenamed(dbIndex: number, from: ByteString, to: ByteString): void;
  /** @param dbIndex null for all databases. */
  onFlushed(dbIndex: number | null): void;
}

export interface KeyspaceHost {
  readonly random: Random;
  /** Decides when sampling finds an expired key, and how far a page of SCAN exceeds COUNT. Default: both are exact. */
  readonly samplingSeed?: number | null;
  /** Unix ms, constant while the node handles one command or transaction. */
  nowMs(): number;
  /** Whether this millisecond began while clients were sending commands (`isRunning` of the clock). */
  isClockRunning?(): boolean;
  /**
   * Whether expired keys are left for another server to delete, as on a replica. Clients still see them as
   * absent.
   */
  isReplica(): boolean;
  /** Whether client writes delete expired keys, as with replica-read-only off. Called only if isReplica(). */
  isWritableReplica(): boolean;
  /**
   * Whether no key counts as expired, as for a command from the master or the AOF. Called only if
   * isReplica().
   */
  isMasterLink(): boolean;
  /** Clients are paused, as by CLIENT PAUSE or a failover: expired keys are not deleted. */
  expiryPaused(): boolean;
  /** Replicates the deletion, as DEL or UNLINK, before whatever the running command replicates. */
  propagateDeletion(dbIndex: number, key: ByteString, reason: DeletionReason): void;
  /** Replicates an HDEL, before whatever the running command replicates. */
  propagateFieldDeletion(dbIndex: number, key: ByteString, fields: readonly ByteString[]): void;
  /** Replicates and publishes the expiry of hash fields. @param isEmptied no field is left, so the key was deleted too. */
  onFieldsExpired(dbIndex: number, key: ByteString, fields: readonly ByteString[], isEmptied: boolean): void;
  /** Publishes a keyspace event when notify-keyspace-events asks for its class. */
  notify(eventClass: NotificationClass, event: string, key: ByteString, dbIndex: number): void;
  /** An expired key is being deleted. `pieces` is the number of allocations in its value. */
  onExpired?(pieces: number): void;
  /**
   * A key was changed or deleted, for client tracking.
   * @param byNode the node changed it: by expiry, eviction or the loss of its slot.
   */
  onKeyModified?(dbIndex: number, key: ByteString, byNode: boolean): void;
  /** A database (null for all) is about to be flushed. */
  onFlush?(dbIndex: number | null): void;
  /** False if no client is blocked on a key, so FLUSHALL and SWAPDB can skip the per-key callbacks. */
  hasKeyWaiters?(): boolean;
  /** A key was created, or appeared through SWAPDB: clients blocked on it may be served. */
  onKeyAdded?(dbIndex: number, key: ByteString): void;
  /** A key is deleted or overwritten, which may end an XREADGROUP blocked on it. */
  onKeyRemoved?(dbIndex: number, key: ByteString): void;
}
