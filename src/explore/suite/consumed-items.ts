/** Follows the items that a write has taken but kept in Redis, as LMOVE does, to see whether they are deleted unread. */
import type { Database } from '../../server/keyspace/database.js';
import { readsWithNoAck } from '../diagnosis/retry-rules.js';
import type { ExecutedCall } from '../trace.js';
import type { ProxiedWrite, WrittenKey } from './command-proxy.js';

const MOVES = /^B?(?:LMOVE|RPOPLPUSH)$/;
const ADDS = /^(?:[LR]PUSH|[SZX]ADD|HSET)$/;
/** Commands that remove items without naming or returning them. */
const DISCARDS = /^(?:DEL|UNLINK|[LX]TRIM|ZREMRANGEBY\w+|P?EXPIRE(?:AT)?)$/;
/** Commands that return the items of a key or take them elsewhere, as a recovery does. */
const RECOVERS =
  /^[LXZ](?:REV)?RANGE|POP|MOVE|SCAN|CLAIM|UNION|^(?:LINDEX|SMEMBERS|HM?GET|HVALS|HKEYS|XPENDING|RENAME|COPY|SORT|DUMP)/;

type Use = Pick<ExecutedCall, 'name' | 'keys'>;

/** The keys that may still hold the items which the write consumed, such as the destination of LMOVE. */
export function destinationKeysOf(write: ProxiedWrite): string[] {
  // Include the command itself, because a blocked command that is served later may have no `calls`.
  const uses: Use[] = [write, ...write.calls.filter(({ hasChanged }) => hasChanged)];
  // Only a script can store a popped item in another key. A transaction cannot use the results of its
  // commands.
  const popped = /EVAL|FCALL/.test(write.kind) ? uses.findIndex(({ name }) => name.includes('POP')) : -1;
  return uses.flatMap(({ name, keys }, index) => {
    if (MOVES.test(name)) return keys.slice(-1);
    if (name === 'XREADGROUP') return readsWithNoAck(write) ? [] : keys;
    return popped >= 0 && index > popped && ADDS.test(name) ? keys : [];
  });
}

export class ConsumedItemTracker {
  /** For each key, the writes that left items in it which nobody has read since. */
  readonly #takers = new Map<string, ProxiedWrite[]>();
  /** For each tracked write, the keys that still hold a copy of its items. */
  readonly #holdingKeys = new WeakMap<ProxiedWrite, Set<string>>();
  readonly #databases = new WeakMap<ProxiedWrite, Database>();
  readonly #discards = new WeakMap<ProxiedWrite, ProxiedWrite>();

  /** The write that deleted the last copy of the items that `taker` consumed. */
  discardOf(taker: ProxiedWrite): ProxiedWrite | undefined {
    return this.#discards.get(taker);
  }

  onKey(write: ProxiedWrite, { database }: WrittenKey): void {
    this.#databases.set(write, database);
  }

  /** Stops tracking the keys whose items a command reads or moves. Call it before any command runs. */
  onUse({ name, keys }: Use): void {
    if (this.#takers.size === 0 || !RECOVERS.test(name)) return;
    for (const key of MOVES.test(name) ? keys.slice(0, 1) : keys) this.#takers.delete(key);
  }

  /** Notes which tracked items a write has read or deleted. Call it right after each write. */
  afterRun(write: ProxiedWrite): void {
    for (const call of write.calls) this.onUse(call);
    this.#noteDiscards(write);
  }

  /**
   * Starts to track the items that a write such as LMOVE has taken but kept in Redis. Call it after
   * afterRun().
   */
  follow(taker: ProxiedWrite): void {
    const holdingKeys = new Set(destinationKeysOf(taker));
    this.#holdingKeys.set(taker, holdingKeys);
    for (const key of holdingKeys) if (!this.#takers.get(key)?.push(taker)) this.#takers.set(key, [taker]);
    // The same write may already have deleted the items, like a transaction that moves them to a temporary
    // list and then deletes that list.
    this.#noteDiscards(taker);
  }

  #noteDiscards(write: ProxiedWrite): void {
    const database = this.#databases.get(write);
    if (database === undefined || this.#takers.size === 0) return;
    const discards = write.calls.filter(({ name, hasChanged }) => hasChanged && DISCARDS.test(name));
    for (const key of discards.flatMap(({ keys }) => keys).filter((one) => isEmpty(database, one))) {
      for (const taker of this.#takers.get(key) ?? []) {
        const holdingKeys = this.#holdingKeys.get(taker);
        const isThere = (this.#databases.get(taker) ?? database) === database;
        if (isThere && holdingKeys?.delete(key) && holdingKeys.size === 0) this.#discards.set(taker, write);
      }
      this.#takers.delete(key);
    }
  }
}

function isEmpty(database: Database, key: string): boolean {
  const value = database.peekStored(key);
  return value === undefined || (typeof value !== 'string' && value.type === 'stream' && value.length === 0);
}
