/**
 * What writes do to their keys: whether a retry has changed anything, and whether two repeated writes can
 * cancel each other.
 */
import { digestOfValue } from '../../server/commands/server/debug/digest.js';
import type { Database } from '../../server/keyspace/database.js';
import { DEFAULT_VERSION } from '../../server/releases/releases.js';
import type { ByteString } from '../../server/resp/byte-string.js';
import type { ProxiedWrite, WrittenKey } from './command-proxy.js';

/** The most elements of a value that is compared before and after a write. Larger ones would slow the run. */
const MAX_COMPARED = 1000;
const COUNTS = /^(?:[HZ]?INCR|DECR)(?:BY(?:FLOAT)?)?$/;
const APPENDS = /^(?:[LR]PUSHX?|APPEND|XADD)$/;
const POPS = /^B?(?:[LRS]POP|[LZ]MPOP|ZPOP(?:MIN|MAX))$/;
/** Commands that neither add to the effect of an earlier repeated write nor undo it. */
const NEUTRAL = /^(?:H?P?EXPIRE(?:AT)?|[LX]TRIM)$/;

/**
 * How a write changes a value. Changes of one key in the same direction add up. Those with `any` can undo
 * every other, as a toggle does.
 */
type Direction = 'up' | 'down' | 'longer' | 'shorter' | 'any';

export interface KeyChange {
  readonly key: ByteString;
  readonly direction: Direction;
  /** The hash field or sorted set member that is incremented. */
  readonly part?: ByteString | undefined;
}

/**
 * Classifies how a call changes its key.
 * @returns null if it cannot add to or undo another repeated write.
 */
export function keyChangeOf({ name, argv, key }: WrittenKey): KeyChange | null {
  if (NEUTRAL.test(name)) return null;
  if (APPENDS.test(name)) return { key, direction: 'longer' };
  if (POPS.test(name)) return { key, direction: 'shorter' };
  if (!COUNTS.test(name)) return { key, direction: 'any' };
  const isNegative = argv[name.startsWith('H') ? 3 : 2]?.startsWith('-') === true;
  const part = name === 'HINCRBY' || name === 'HINCRBYFLOAT' ? argv[2] : argv[3];
  return { key, part, direction: isNegative === name.startsWith('DECR') ? 'up' : 'down' };
}

/** Collects repeated writes whose effects add up and cannot cancel each other. */
export class AdditiveChanges {
  readonly #directions = new Map<ByteString, Direction>();
  /**
   * The direction shared by all counter changes so far. A test may check the sum of several counters, so a
   * rise of one can hide the fall of another.
   */
  #sign: Direction | undefined;

  /**
   * Adds the changes of a write.
   * @returns false, and leaves the write out, if it can undo those before it.
   */
  add(changes: readonly KeyChange[]): boolean {
    const signs = new Set(
      changes.map((one) => one.direction).filter((one) => one === 'up' || one === 'down'),
    );
    const [sign] = signs.size === 1 ? signs : [];
    const isOpposed = ({ key, direction }: KeyChange): boolean =>
      this.#directions.has(key) && (direction === 'any' || this.#directions.get(key) !== direction);
    if (changes.some(isOpposed) || (sign !== undefined && sign !== (this.#sign ?? sign))) return false;
    this.#sign ??= sign;
    for (const { key, direction } of changes)
      this.#directions.set(key, (this.#directions.get(key) ?? direction) === direction ? direction : 'any');
    return true;
  }
}

/** Compares the keys of one write before and after it. A node counts a value as changed even if it is replaced by an equal one. */
export class KeysBeforeAndAfter {
  readonly #before = new Map<string, { readonly use: WrittenKey; readonly digest: string | null }>();

  /** Records the digest of a key's value. Call it before each use of a key. */
  note(write: ProxiedWrite, use: WrittenKey): void {
    const { name, argv, database, key } = use;
    const id = `${database.index} ${key}`;
    // A command such as SUNIONSTORE is idempotent, unless its destination is also a source.
    const replaces = write.name === name && /STORE$/.test(name) && !argv.includes(argv[1] ?? '', 2);
    if (replaces || this.#before.has(id)) return;
    const isCertain = (keyChangeOf(use)?.direction ?? 'any') !== 'any';
    this.#before.set(id, { use, digest: isCertain ? null : digestOf(database, key) });
  }

  /** Whether the write left all its keys as they were. Call it right after the write. */
  isUnchanged({ calls }: ProxiedWrite): boolean {
    return (
      calls.every(({ hasChanged, keys }) => !hasChanged || keys.length > 0) &&
      [...this.#before.values()].every(
        ({ use, digest }) => digest !== null && digest === digestOf(use.database, use.key),
      )
    );
  }
}

/**
 * A digest of the key's value. Null if the value is too large, or has more state than a digest covers, as a
 * stream with its groups.
 */
function digestOf(database: Database, key: ByteString): string | null {
  const value = database.peekStored(key) ?? '';
  if (typeof value !== 'string' && value.type !== 'string') {
    if (value.type === 'stream' || value.type === 'module' || value.type === 'array') return null;
    if (value.size > MAX_COMPARED) return null;
  }
  return digestOfValue(database, key, DEFAULT_VERSION).toString();
}
