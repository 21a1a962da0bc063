/** Reads the keyspace of a built-in node directly, so that no counter, idle time or event shows the read. */
import { RedisTestClusterError } from '../../../base/error.js';
import type { Database } from '../../../server/keyspace/database.js';
import { isStringValue, type StoredValue, typeNameOf } from '../../../server/keyspace/values/stored-value.js';
import type { JsonValue } from '../../../server/modules/json/json-value.js';
import { JSON_TYPE } from '../../../server/modules/json/type-name.js';
import type { Node } from '../../../server/node/node.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { LOADING } from '../../../server/resp/errors/index.js';
import { formatDouble } from '../../../server/resp/number-format.js';
import { formatStreamId, MAX_STREAM_ID, MIN_STREAM_ID } from '../../../server/structures/stream-id.js';
import { isKeyVisible } from '../../components/data/values/visible-keys.js';
import {
  type KeyReader,
  type KeyTypeAndTtl,
  MAX_VALUE_BYTES,
  PAGE_SIZE,
  pageOffset,
  type ValuePage,
} from './key-reader.js';

export class BuiltInKeyReader implements KeyReader {
  readonly #node: Node;
  readonly #database: Database;

  constructor(node: Node, db: number) {
    const database = node.keyspace.databases[db];
    if (node.loading) throw new RedisTestClusterError('COMMAND_FAILED', LOADING.text);
    if (database === undefined)
      throw new RedisTestClusterError('COMMAND_FAILED', 'ERR DB index is out of range');
    this.#node = node;
    this.#database = database;
  }

  names(pattern: ByteString, slot?: number): Promise<ByteString[]> {
    const database = this.#database;
    const stored =
      slot === undefined ? [...database.keys()] : database.keysInSlot(slot, Number.POSITIVE_INFINITY);
    return Promise.resolve(stored.filter((name) => isKeyVisible(this.#node, database, name, pattern)));
  }

  facts(name: ByteString): Promise<KeyTypeAndTtl | null> {
    const value = this.#valueOf(name);
    if (value === undefined) return Promise.resolve(null);
    const atMs = this.#database.expiresAtMs(name);
    const ttlMs = atMs === null ? null : atMs - this.#node.clock.nowMs();
    return Promise.resolve({ type: typeNameOf(value), ttlMs });
  }

  async part(name: ByteString, _type: string, offset: number): Promise<ValuePage | null> {
    const value = this.#valueOf(name);
    if (value === undefined) return null;
    if (isStringValue(value)) {
      const { length } = value;
      const whole = typeof value === 'string' || 'slice' in value ? value : value.toString();
      return { size: length, text: whole.slice(0, Math.min(length, MAX_VALUE_BYTES)) as ByteString };
    }
    if (typeNameOf(value) !== JSON_TYPE) return this.#rowsOf(value, offset);
    const { printJson } = await import('../../../server/modules/json/print-json.js');
    const text = printJson((value as JsonValue).root);
    return { size: text.length, text };
  }

  close(): void {
    // It has no connection.
  }

  #rowsOf(value: Exclude<StoredValue, string>, offset: number): ValuePage | null {
    switch (value.type) {
      case 'list':
      case 'zset': {
        const { size } = value;
        const first = pageOffset(offset, size);
        const count = Math.min(PAGE_SIZE, size - first);
        if (value.type === 'list') return { size, rows: value.slice(first, count).map((item) => [item]) };
        const entries = value.slice(first, first + count);
        const { version } = this.#node;
        return { size, rows: entries.map(({ member, score }) => [member, formatDouble(score, version)]) };
      }
      case 'set':
        return pageOf(value.members(), value.size, offset, (member) => [member]);
      case 'hash': {
        const hash = value.withoutExpired(this.#node.clock.nowMs());
        return pageOf(hash.entries(), hash.size, offset, (entry) => entry);
      }
      case 'stream':
        return pageOf(value.range(MIN_STREAM_ID, MAX_STREAM_ID), value.length, offset, (entry) => [
          formatStreamId(entry.id),
          ...entry.fields.flatMap((field, index) => [field, entry.values[index] as ByteString]),
        ]);
      default:
        return null;
    }
  }

  #valueOf(name: ByteString): StoredValue | undefined {
    const value = this.#database.peekStored(name);
    return value !== undefined && isKeyVisible(this.#node, this.#database, name) ? value : undefined;
  }
}

/** Takes one page from a collection that has no access by index. */
function pageOf<Item>(
  items: Iterable<Item>,
  size: number,
  offset: number,
  rowOf: (item: Item) => readonly ByteString[],
): ValuePage {
  const rows: (readonly ByteString[])[] = [];
  let toSkip = pageOffset(offset, size);
  for (const item of items) if (toSkip-- <= 0 && rows.push(rowOf(item)) === PAGE_SIZE) break;
  return { size, rows };
}
