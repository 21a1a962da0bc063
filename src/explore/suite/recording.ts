/**
 * Records the writes of the run without faults, and the keys that got their TTL only from a second command.
 */
import type { Database } from '../../server/keyspace/database.js';
import type { ByteString } from '../../server/resp/byte-string.js';
import { hasChangedData, type ProxiedWrite, type ProxyListener, type WrittenKey } from './command-proxy.js';

/** The maximum number of writes that are recorded, to bound memory. Later writes are ignored. */
export const MAX_RECORDED_WRITES = 100_000;
/** Commands that set a TTL without writing a value. */
const SETS_TTL = /^(?:P?EXPIRE(?:AT)?|GETEX)$/;
/**
 * The longest time between a write and its EXPIRE that is reported as not atomic. A later TTL is assumed to
 * be deliberate, as when a finished job is kept for a day.
 */
const LONGEST_GAP_MS = 1000;

/**
 * A key that one write left without a TTL until a second write set it. A crash in between would keep the key
 * forever.
 */
export interface KeyWithLateTtl {
  readonly key: ByteString;
  readonly first: ProxiedWrite;
  readonly second: ProxiedWrite;
}

export class WriteRecorder implements ProxyListener {
  /** The writes that had an effect, in order. */
  readonly writes: ProxiedWrite[] = [];
  readonly #gaps: KeyWithLateTtl[] = [];
  /** For each key without a TTL, the write that created it or took its TTL away. */
  readonly #withoutTtl = new WeakMap<Database, Map<ByteString, ProxiedWrite>>();

  get gaps(): KeyWithLateTtl[] {
    return this.#gaps.filter((gap) => !isDeliberate(gap));
  }

  get isFull(): boolean {
    return this.writes.length >= MAX_RECORDED_WRITES;
  }

  onKey(write: ProxiedWrite, { name, database, key }: WrittenKey): () => void {
    const before = stateOf(database, key);
    const value = database.peekStored(key);
    return () => {
      const after = stateOf(database, key);
      if (after === before || this.isFull) return;
      const withoutTtl = this.#withoutTtl.get(database) ?? new Map<ByteString, ProxiedWrite>();
      this.#withoutTtl.set(database, withoutTtl);
      const first = withoutTtl.get(key);
      withoutTtl.delete(key);
      if (after === 'bare' && name !== 'PERSIST') withoutTtl.set(key, write);
      if (first === undefined || first === write || before !== 'bare' || after !== 'expiring') return;
      // Check that the second write only adds a TTL: it is an EXPIRE, or for example a SETEX with the same
      // value.
      const keepsValue =
        SETS_TTL.test(name) || (typeof value === 'string' && value === database.peekStored(key));
      if (keepsValue && write.atMs - first.atMs <= LONGEST_GAP_MS)
        this.#gaps.push({ key, first, second: write });
    };
  }

  afterRun(write: ProxiedWrite): boolean {
    if (!this.isFull && hasChangedData(write)) this.writes.push(write);
    write.frame = [];
    write.reads = [];
    return false;
  }
}

/**
 * Whether the TTL comes from a script that also changes the key's value and other keys. Such a late TTL is
 * deliberate, as when the script finishes a job.
 */
function isDeliberate({ key, second: { kind, calls } }: KeyWithLateTtl): boolean {
  const changed = calls.flatMap(({ name, hasChanged, keys }) =>
    hasChanged && !SETS_TTL.test(name) ? keys : [],
  );
  return /EVAL|FCALL/.test(kind) && changed.includes(key) && changed.some((other) => other !== key);
}

function stateOf(database: Database, key: ByteString): 'missing' | 'bare' | 'expiring' {
  if (!database.isStored(key) || database.isExpired(key)) return 'missing';
  return database.expiresAtMs(key) === null ? 'bare' : 'expiring';
}
