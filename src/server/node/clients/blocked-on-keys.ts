/**
 * Sessions blocked on lists, sorted sets and streams (blocked.c). A handler that finds no data returns
 * `context.blockOnKeys(...)`, or the timeout reply if `context.mayBlock` is false. A key becomes ready when
 * it is created with the awaited type, or through `signalReady` or `signalRemoved`. After the current command, transaction or
 * script, the waiting sessions are served in the order in which they blocked: their command runs again with
 * all checks (since 7.2), or for the ready key only (before 7.2). A command that runs and finds nothing blocks again
 * at the end of the queue.
 */
import type { BlockingValueType, BlockOnKeysRequest, KeyWaiters } from '../../commands/context.js';
import type { KnownCommand } from '../../commands/known-command.js';
import type { Session } from '../../commands/session.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { typeOfValue } from '../../keyspace/values/stored-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { NULL_ARRAY } from '../../resp/reply.js';

export interface BlockedSession {
  readonly session: Session;
  readonly command: KnownCommand;
  readonly dbIndex: number;
  readonly wait: BlockOnKeysRequest;
}

export interface BlockedOnKeysHost {
  readonly keyspace: Keyspace;
  /** Ends the block and runs the command of the waiter for a key that is ready. */
  serve(waiter: BlockedSession, key: ByteString): void;
}

interface ReadyKey {
  readonly dbIndex: number;
  readonly key: ByteString;
}

/** The waiters of one key, in the order in which they blocked. */
type Queue = Set<BlockedSession>;

export class BlockedOnKeys implements KeyWaiters {
  readonly #host: BlockedOnKeysHost;
  /** The queues by database index, then by key. */
  readonly #queues = new Map<number, Map<ByteString, Queue>>();
  readonly #counts: Record<BlockingValueType, number> = { list: 0, zset: 0, stream: 0 };
  #waiters = 0;
  /** How many waiters are woken if their key is deleted. */
  #deletionWaiters = 0;
  #ready: ReadyKey[] = [];
  #isServing = false;

  constructor(host: BlockedOnKeysHost) {
    this.#host = host;
  }

  get isEmpty(): boolean {
    return this.#waiters === 0;
  }

  get awaitsDeletions(): boolean {
    return this.#deletionWaiters > 0;
  }

  get hasReadyKeys(): boolean {
    return this.#ready.length > 0;
  }

  get awaitedKeys(): number {
    let keys = 0;
    for (const queues of this.#queues.values()) keys += queues.size;
    return keys;
  }

  get awaitedDeletions(): number {
    let keys = 0;
    for (const queues of this.#queues.values()) {
      for (const queue of queues.values()) if ([...queue].some(awaitsDeletion)) keys++;
    }
    return keys;
  }

  /** All waiters, without duplicates. */
  get waiters(): BlockedSession[] {
    const waiters = new Set<BlockedSession>();
    for (const queues of this.#queues.values()) {
      for (const queue of queues.values()) for (const waiter of queue) waiters.add(waiter);
    }
    return [...waiters];
  }

  block(waiter: BlockedSession): void {
    const { session, command, dbIndex, wait } = waiter;
    let queues = this.#queues.get(dbIndex);
    if (queues === undefined) {
      queues = new Map();
      this.#queues.set(dbIndex, queues);
    }
    for (const key of wait.keys) {
      const queue = queues.get(key);
      if (queue === undefined) queues.set(key, new Set([waiter]));
      else queue.add(waiter);
    }
    this.#count(waiter, 1);
    session.block({
      kind: 'keys',
      timeoutAtMs: wait.timeoutAtMs,
      keyed: { key: wait.keys[0] as ByteString, isWrite: command.isWrite },
      onTimeout: () => NULL_ARRAY,
      release: () => this.#forget(waiter),
      ...(wait.retryAtMs == null ? {} : { wake: { atMs: wait.retryAtMs, run: () => this.#retry(waiter) } }),
    });
  }

  signalReady(dbIndex: number, key: ByteString): void {
    if (this.#queues.get(dbIndex)?.has(key) !== true) return;
    const value = this.#host.keyspace.database(dbIndex).peekStored(key);
    if (value === undefined || !this.#isAwaited(typeOfValue(value))) return;
    this.#addReady(dbIndex, key);
  }

  /** Called when a key was deleted or overwritten. Wakes the waiters that care about deletions. */
  signalRemoved(dbIndex: number, key: ByteString): void {
    const queue = this.#queues.get(dbIndex)?.get(key);
    if (queue !== undefined && [...queue].some(awaitsDeletion)) this.#addReady(dbIndex, key);
  }

  /** Serves the waiters of the ready keys, and of keys that become ready as a result. */
  serve(): void {
    // Serving runs commands, which must not start a nested round and change the order.
    if (this.#isServing) return;
    this.#isServing = true;
    try {
      while (this.#ready.length > 0) {
        const round = this.#ready;
        this.#ready = [];
        while (round.length > 0) {
          const { dbIndex, key } = round.shift() as ReadyKey;
          this.#serveKey(dbIndex, key);
        }
      }
    } finally {
      this.#isServing = false;
    }
  }

  #retry(waiter: BlockedSession): void {
    this.#host.serve(waiter, waiter.wait.keys[0] as ByteString);
  }

  /** Serves each current waiter at most once. One that blocks again moves to the end of the queue. */
  #serveKey(dbIndex: number, key: ByteString): void {
    const queue = this.#queues.get(dbIndex)?.get(key);
    if (queue === undefined) return;
    const database = this.#host.keyspace.database(dbIndex);
    let left = queue.size;
    for (const waiter of queue) {
      if (left-- === 0) break;
      const value = database.peek(key);
      if (value === undefined && !this.awaitsDeletions) break;
      const hasType = value !== undefined && typeOfValue(value) === (waiter.wait.type as string);
      if (hasType || awaitsDeletion(waiter)) this.#host.serve(waiter, key);
    }
  }

  #addReady(dbIndex: number, key: ByteString): void {
    if (this.#ready.some((ready) => ready.key === key && ready.dbIndex === dbIndex)) return;
    this.#ready.push({ dbIndex, key });
  }

  #isAwaited(type: string): boolean {
    return type in this.#counts && this.#counts[type as BlockingValueType] > 0;
  }

  #forget(waiter: BlockedSession): void {
    const queues = this.#queues.get(waiter.dbIndex);
    if (queues === undefined) return;
    for (const key of waiter.wait.keys) {
      const queue = queues.get(key);
      queue?.delete(waiter);
      if (queue?.size === 0) queues.delete(key);
    }
    this.#count(waiter, -1);
  }

  #count(waiter: BlockedSession, change: 1 | -1): void {
    this.#waiters += change;
    this.#counts[waiter.wait.type] += change;
    if (awaitsDeletion(waiter)) this.#deletionWaiters += change;
  }
}

function awaitsDeletion({ wait }: BlockedSession): boolean {
  return wait.withoutKey !== undefined;
}
